#include "cluster/placement/first_members.h"

#include <utility>

#include "cluster/placement/member_plan.h"

namespace quorate::cluster {

std::vector<ReplicaId> PlaceNewGroup(const ClusterView& view, env::Random& random) {
  std::vector<NodeId> others;
  std::vector<NodeId> away;
  std::vector<NodeId> drained;
  Zones zones = {{view.self, view.zone}};
  for (const auto& [node, record] : view.nodes.List()) {
    const bool alive = view.links.IsAlive(node);
    zones.insert_or_assign(node, record.zone);
    if (node == view.self) {
      continue;
    }
    if (record.state == NodeRecord::State::kMember) {
      (alive ? others : away).push_back(node);
    } else if (record.state == NodeRecord::State::kDrained && alive) {
      drained.push_back(node);
    }
  }
  if (others.size() < 2) {  // Better than a node that is away.
    others.insert(others.end(), drained.begin(), drained.end());
  }
  if (others.empty() && away.empty() && view.self == NodeId{1}) {
    return {};  // As a node without a cluster writes it: replica 1, which is on node 1.
  }
  return ChooseFirstMembers(view.self, std::move(others), std::move(away), random.Next(), zones,
                            WeighRooms(view.capacity.List(), /*bytes=*/0));
}

}  // namespace quorate::cluster
