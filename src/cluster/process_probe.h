// ProcessProbe lets one node ask the server programs of all nodes to test or describe themselves.
// Questions and answers are opaque.
//
// Safe from any thread.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class ProcessProbe {
 public:
  using Probe = std::function<std::string(const std::string& question)>;

  void Set(ProbeTopic topic, Probe probe);
  void Register(RpcServer& rpc);

  // Asks `nodes`, of which `self` may be one, at the same time. `links` is null if the node stands alone. Blocks.
  std::map<NodeId, Result<std::string>> AskAll(ProbeTopic topic, NodeId self,
                                               const std::vector<NodeId>& nodes, peer::Links* links,
                                               const std::string& question) const;

 private:
  Result<std::string> AskHere(ProbeTopic topic, const std::string& question) const;

  mutable Mutex mutex_;
  std::array<Probe, 5> probes_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
