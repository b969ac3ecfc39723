// Passes calls on to the node that has a replica or a quarantine.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/no_local_replica.h"
#include "gitlab/exchange.h"
#include "grpc/server.h"
#include "objects/lru_map.h"
#include "service/services.h"

namespace quorate::gitlab {

// Where other nodes take calls, and which one had a replica last time. Safe from any thread.
class Referrals {
 public:
  explicit Referrals(const service::ServiceDeps& deps) : deps_(deps) {}

  // As ProcessDescription::gitlab_address has it.
  static std::string Describe(const grpc::Endpoint& endpoint);

  // Fails like cluster::NoLocalReplica::Refer(). An empty name stands for any node, which is not remembered.
  Awaitable<Result<NodeId>> FindReplica(const std::string& name,
                                        const cluster::NoLocalReplica& elsewhere,
                                        cluster::Preference preference,
                                        const std::vector<NodeId>& failed);
  // kUnavailable: the node does not answer, or has no gitlab.listen.
  Awaitable<Result<grpc::Endpoint>> FindEndpoint(NodeId node);
  // The node has not served a call for this repository.
  void Forget(const std::string& name, NodeId node);
  bool IsAlive(NodeId node) const;
  bool IsMember(NodeId node) const;

 private:
  const service::ServiceDeps& deps_;
  Mutex mutex_;
  std::map<std::pair<std::string, cluster::Preference>, NodeId> replicas_
      QUORATE_GUARDED_BY(mutex_);
  std::chrono::nanoseconds replicas_expire_ QUORATE_GUARDED_BY(mutex_){0};
  std::map<NodeId, grpc::Endpoint> endpoints_ QUORATE_GUARDED_BY(mutex_);
};

struct RelayOutcome {
  std::optional<grpc::CallStatus> status{};  // Nothing: the other node was lost.
  bool was_seen = true;                      // Otherwise that node has certainly done nothing.
};

// Sends all input of `exchange`, from its beginning. `own` is added to the client's metadata.
Awaitable<RelayOutcome> Relay(const grpc::ServerCall& served, Exchange& exchange,
                              grpc::Endpoint endpoint, grpc::Metadata own,
                              std::function<bool()> is_alive, const service::ServiceDeps& deps);

}  // namespace quorate::gitlab
