#include "cluster/placement/node_roles.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/placement/takeover.h"

namespace quorate::cluster {
namespace {

// One that was removed is gone like any other node.
bool CountsAsReadReplica(const NodeRecord& record) {
  return record.is_read_replica() && record.state != NodeRecord::State::kRemoved &&
         !QUORATE_INJECTED(injected_bugs, place_on_read_replicas);
}

}  // namespace

NodeTable::Nodes NodeRoles::ListFullNodes() const {
  NodeTable::Nodes nodes = deps_.nodes.List();
  std::erase_if(nodes, [](const auto& one) { return CountsAsReadReplica(one.second); });
  return nodes;
}

std::vector<ReadReplica> NodeRoles::ListReadReplicas() const {
  using State = ReadReplica::State;
  std::vector<ReadReplica> readers;
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (CountsAsReadReplica(record)) {
      const State state = record.state == NodeRecord::State::kLeaving ? State::kLeaves
                          : IsAlive(node) && !FullFor(node)           ? State::kTakes
                                                                      : State::kKeeps;
      readers.push_back({.node = node, .state = state, .hold = record.hold});
    }
  }
  return readers;
}

std::optional<std::chrono::nanoseconds> NodeRoles::FullFor(NodeId node) const {
  return node == self() ? deps_.health.FullHere() : deps_.health.FullAt(node);
}

// Whether groups can have all their voters on nodes with space.
bool NodeRoles::HasEnoughOthers() const {
  const auto has_space = [this](const auto& one) {
    return one.second.state == NodeRecord::State::kMember && IsAlive(one.first) &&
           !FullFor(one.first);
  };
  return static_cast<std::size_t>(std::ranges::count_if(ListFullNodes(), has_space)) >= replicas();
}

NodesForReplicas NodeRoles::Sort(Silent silent_ones) const {
  std::map<NodeId, std::chrono::milliseconds> silent;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    silent.emplace(peer.node, peer.unreached_for());
  }
  NodesForReplicas nodes;
  nodes.replicas = replicas();
  nodes.read_replicas = ListReadReplicas();
  const NodeTable::Nodes known = ListFullNodes();
  nodes.namesakes = FindNamesakes(known);
  for (const auto& [node, record] : known) {
    const bool alive = IsAlive(node);
    nodes.zones.emplace(node, record.zone);
    if (record.state == NodeRecord::State::kRemoved ||
        (record.state == NodeRecord::State::kReplaced && !alive)) {
      nodes.gone.push_back(node);
    } else if (record.state == NodeRecord::State::kLeaving && alive) {
      nodes.leaving.push_back(node);
    } else if (alive && (record.state == NodeRecord::State::kDrained ||
                         (FullFor(node) > deps_.replace_after && HasEnoughOthers()))) {
      nodes.drained.push_back(node);
    } else if (alive && !FullFor(node)) {
      nodes.usable.push_back(node);
    } else if (!alive && silent.contains(node) && silent.at(node) > deps_.replace_after &&
               !deps_.links.Reaches(node)) {
      nodes.gone.push_back(node);
    } else if (silent_ones == Silent::kUsable) {
      nodes.usable.push_back(node);
    } else {
      nodes.others = true;
      nodes.silent = nodes.silent || !alive;
      if (alive) {
        nodes.full.push_back(node);
      }
    }
  }
  const auto is_member = [&known](NodeId node) {
    return known.at(node).state != NodeRecord::State::kRemoved;
  };
  // Only a removal makes the cluster smaller. A node that leaves must not cost groups votes while another is just away.
  if (!nodes.leaving.empty() && nodes.usable.size() + nodes.drained.size() < nodes.replicas &&
      std::erase_if(nodes.gone, is_member) > 0) {
    nodes.others = nodes.silent = true;
  }
  std::ranges::copy_if(nodes.gone, std::back_inserter(nodes.may_return), is_member);
  const std::vector<NodeId> voters = NodesOf(deps_.meta.members().voters);
  if (voters.size() == 1 && std::ranges::count(ListMayLead(), voters.front()) > 0) {
    nodes.sole_voter = voters.front();
  }
  return nodes;
}

std::vector<NodeId> NodeRoles::ListMayLead() const {
  std::vector<NodeId> may_lead;
  for (const auto& [node, record] : ListFullNodes()) {
    const bool member =
        record.state == NodeRecord::State::kMember || record.state == NodeRecord::State::kReplaced;
    const HealthReport health = node == self() ? deps_.health.Here() : deps_.health.Of(node);
    if (member && IsAlive(node) && health.MayLead()) {
      may_lead.push_back(node);
    }
  }
  return may_lead;
}

std::vector<NodeId> NodeRoles::ListInLeaderZones() const {
  std::vector<NodeId> nodes;
  for (const auto& [node, record] : ListFullNodes()) {
    if (std::ranges::count(deps_.leader_zones, record.zone) > 0) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

Fitness NodeRoles::FitnessOf(NodeId node) const {
  return node == self() ? deps_.health.Here().fitness() : deps_.health.table().FitnessOf(node);
}

NodeRoles::Successors NodeRoles::ListFitterThan(Fitness bound) const {
  Successors successors;
  for (const NodeId node : ListMayLead()) {
    if (const Fitness fitness = FitnessOf(node); node != self() && fitness < bound) {
      successors[fitness].push_back(node);
    }
  }
  return successors;
}

std::vector<BalancedNode> NodeRoles::ListToBalance() const {
  const std::vector<NodeId> may_lead = ListMayLead();
  const NodesForReplicas known = Sort(Silent::kLeftOut);
  const std::vector<NodeId> preferred = ListInLeaderZones();
  // While no node of the leader zones is fit, the others share the leaderships.
  Fitness best = Fitness::kOutside;
  for (const NodeId node : may_lead) {
    best = std::min(best, FitnessOf(node));
  }
  std::vector<NodeId> running;
  std::ranges::merge(known.usable, known.full, std::back_inserter(running));
  std::vector<BalancedNode> nodes;
  nodes.reserve(running.size());
  for (const NodeId node : running) {
    nodes.push_back({.node = node,
                     .zone = known.zones.at(node),
                     .may_lead = std::ranges::count(may_lead, node) > 0 && FitnessOf(node) == best,
                     .in_leader_zone = std::ranges::count(preferred, node) > 0,
                     .is_full = std::ranges::count(known.full, node) > 0,
                     .takes_over = known.namesakes.contains(node)});
  }
  return nodes;
}

std::size_t NodeRoles::CountFree(NodeId without) const {
  std::vector<NodeId> free = Sort(Silent::kLeftOut).usable;
  std::erase(free, without);
  return free.size();
}

}  // namespace quorate::cluster
