// NodeAddresses decides at which address this node looks for each of the others.
//
// The meta partition lists the addresses, but a node can read and write that list only while it reaches the leader. A node
// that has moved, or was away while others moved or joined, needs other sources:
//
//   - every node names its own address when it calls;
//   - nodes tell each other where they reach the rest;
//   - `--join` names nodes to ask.
//
// Such an address is used only for a node that does not answer at the known one. A wrong address does no harm, because
// every connection checks which node answers. Nothing is stored here: a node that is back writes its address to the list.
//
// Safe from any thread.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/logger.h"
#include "peer/links.h"

namespace quorate::cluster {

class NodeAddresses {
 public:
  // `links` must stop before the NodeAddresses is destroyed. `logger` outlives it.
  NodeAddresses(NodeId self, std::vector<std::string> join, peer::Links& links,
                env::Logger& logger);

  // Notes the address that the meta partition lists for `node`. An empty address means that the
  // node was removed, which is final.
  void Listed(NodeId node, const std::string& address);
  // Notes an address that was reported by `node` itself, or by a node that reaches it.
  void Heard(NodeId node, const std::string& address);

  // While a node is missing, asks the next of the other nodes and of the `join` addresses. Call it
  // every second.
  void Search();
  // Asks all `join` addresses, and returns the errors. Blocks for two seconds at most.
  std::vector<Error> AskJoinAddresses();
  std::size_t CountJoinAddresses() const { return join_.size(); }
  // Answers the call kAddresses.
  std::string Answer() const;

 private:
  void Ask(const std::string& address, Callback<Status> done);
  void Learn(const std::string& answer);

  const NodeId self_;
  const std::vector<std::string> join_;
  peer::Links& links_;
  env::Logger& logger_;

  Mutex mutex_;  // The mutex guards the members below, and is held while an address is set.
  std::map<NodeId, std::string> listed_ QUORATE_GUARDED_BY(mutex_);
  std::size_t searches_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
