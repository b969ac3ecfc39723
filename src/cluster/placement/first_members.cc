#include "cluster/placement/first_members.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/placement/member_plan.h"
#include "cluster/placement/takeover.h"

namespace quorate::cluster {

std::vector<ReplicaId> PlaceNewGroup(const ClusterView& view, env::Random& random) {
  std::vector<NodeId> others;
  std::vector<NodeId> drained;
  std::vector<NodeId> successors;  // Their takeovers can still be undone.
  // A node that never had the catalog may never have been reachable, so only its voters count among the absent.
  std::vector<NodeId> away;
  std::vector<NodeId> removed;
  Zones zones = {{view.self, view.zone}};
  const NodeTable::Nodes nodes = view.nodes.List();
  const Namesakes namesakes = FindNamesakes(nodes);
  for (const auto& [node, record] : nodes) {
    const bool alive = view.links.IsAlive(node);
    const bool votes = std::ranges::count(view.catalog_voters, node) > 0;
    zones.insert_or_assign(node, record.zone);
    if (node == view.self || record.is_read_replica()) {
      continue;
    }
    if (alive && record.state == NodeRecord::State::kMember) {
      (namesakes.contains(node) ? successors : others).push_back(node);
    } else if (alive && record.state == NodeRecord::State::kDrained) {
      drained.push_back(node);
    } else if (votes && !QUORATE_INJECTED(injected_bugs, begin_alone)) {
      (record.state == NodeRecord::State::kRemoved ? removed : away).push_back(node);
    }
  }
  const std::size_t known =
      1 + others.size() + successors.size() + drained.size() + away.size() + removed.size();
  const std::size_t voters = VotersFor(known, view.nodes.replicas());
  for (; others.size() + 1 < voters && !successors.empty(); successors.pop_back()) {
    others.push_back(successors.back());
  }
  if (others.size() + 1 < voters) {  // Better than a node that is away.
    others.insert(others.end(), drained.begin(), drained.end());
  }
  if (others.size() + away.size() + 1 <
      voters) {  // The successor of such a node takes over its vote.
    away.insert(away.end(), removed.begin(), removed.end());
  }
  if (voters > 1) {
    Weights weights = WeighRooms(view.capacity.List(), /*bytes=*/0);
    for (const NodeId node : others) {
      if (view.peers.FitnessOf(node) >= Fitness::kHandicapped) {
        weights[node] = 0;
      }
    }
    return ChooseFirstMembers(voters, view.self, std::move(others), std::move(away), random.Next(),
                              zones, weights, view.in_leader_zones);
  }
  // The node that creates a group is a member. Placement soon leaves the only vote to that of the catalog.
  std::set<ReplicaId> members = {FirstReplicaId(view.self)};
  if (view.catalog_voters.size() < kDefaultReplicas) {
    std::ranges::transform(view.catalog_voters, std::inserter(members, members.end()),
                           FirstReplicaId);
  }
  if (members == std::set{FirstReplicaId(NodeId{1})}) {
    return {};  // As a node without a cluster writes it.
  }
  return {members.begin(), members.end()};
}

}  // namespace quorate::cluster
