// Chooses the first members of a new group from the nodes as this one sees them now.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/liveness/peer_table.h"
#include "cluster/meta/node_table.h"
#include "env/random.h"
#include "peer/links.h"

namespace quorate::cluster {

struct ClusterView {
  NodeId self;
  const std::string& zone;
  const NodeTable& nodes;
  std::vector<NodeId> catalog_voters;
  std::vector<NodeId> in_leader_zones;
  const NodeCapacity& capacity;
  const PeerTable& peers;
  peer::Links& links;
};

// Returns the first members of a new group. A group begins with as many voters as the catalog has,
// up to the number of replicas, even if some of them are away. If the catalog has one voter, that
// node is among the members. An empty result stands for the group of a node without a cluster.
// Nodes with a problem or a handicap are chosen last, except that a node in an unfinished takeover
// comes after them.
std::vector<ReplicaId> PlaceNewGroup(const ClusterView& view, env::Random& random);

}  // namespace quorate::cluster
