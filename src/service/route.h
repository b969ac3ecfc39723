// Decides whether this node begins a request whose client keeps its connection, and cannot choose another node.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/node.h"

namespace quorate::service {

struct RequestNeeds {
  std::string replica_of{};  // A repository. Empty: the request needs no replica.
  bool may_create = false;   // A repository.
  bool may_prune = false;
  bool node_stops = false;  // The request must not delay that stop.
};

// Fails if a disk hangs or lacks the space, or if the node stops or is cut off. The error has a cluster::NoLocalReplica if
// other nodes can be asked. FindRepository() may still refer a request that has passed. Any thread; cheap.
Status CheckServesHere(cluster::Node& node, const RequestNeeds& needs);

}  // namespace quorate::service
