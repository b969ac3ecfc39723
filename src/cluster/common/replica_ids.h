// A replica's id encodes the node that has the replica, so that messages can be routed without a
// table.
//
//   bits 40 to 63   the node's id minus 1
//   bits  0 to 39   1 for the first members of a group, and for a later one the LSN at which the
//                   group was when it was planned
//
// An id is thus never used twice in a group. A group whose catalog record lists no first members has the one
// replica 1, which is on node 1.
#pragma once

#include <vector>

#include "base/ids.h"

namespace quorate::cluster {

inline constexpr int kNodeShift = 40;

inline NodeId NodeOf(ReplicaId replica) {
  return replica.value == 0 ? NodeId{} : NodeId{(replica.value >> kNodeShift) + 1};
}

inline ReplicaId NewReplicaId(NodeId node, Lsn planned) {
  return ReplicaId{((node.value - 1) << kNodeShift) | planned.value};
}

inline ReplicaId FirstReplicaId(NodeId node) {
  return NewReplicaId(node, Lsn{1});
}

inline std::vector<NodeId> NodesOf(const std::vector<ReplicaId>& replicas) {
  std::vector<NodeId> nodes;
  nodes.reserve(replicas.size());
  for (const ReplicaId replica : replicas) {
    nodes.push_back(NodeOf(replica));
  }
  return nodes;
}

// Returns the nodes of all voters and learners, except `self`.
inline std::vector<NodeId> NodesBut(NodeId self, const std::vector<ReplicaId>& voters,
                                    const std::vector<ReplicaId>& learners) {
  std::vector<NodeId> nodes = NodesOf(voters);
  for (const ReplicaId learner : learners) {
    nodes.push_back(NodeOf(learner));
  }
  std::erase(nodes, self);
  return nodes;
}

}  // namespace quorate::cluster
