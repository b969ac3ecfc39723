#include "cluster/placement/move_plan.h"

#include <algorithm>
#include <optional>

namespace quorate::cluster {
namespace {

bool Votes(const SurveyedGroup& group, NodeId node) {
  return std::ranges::count(group.voters, node) > 0;
}

// A new replica that had to take over from the old one votes beside it for a while.
bool HasEnded(const SurveyedGroup& group, const MemberMove& move, std::size_t replicas) {
  return (Votes(group, move.to) && group.voters.size() <= replicas) || !Votes(group, move.from);
}

// The node that gives its replica away may be lost.
bool CanMove(const SurveyedGroup& group, const MemberMove& move,
             const std::vector<BalancedNode>& nodes) {
  const auto runs = [&nodes](NodeId node) {
    return std::ranges::find(nodes, node, &BalancedNode::node) != nodes.end();
  };
  const auto target = std::ranges::find(nodes, move.to, &BalancedNode::node);
  return target != nodes.end() && !target->is_full &&
         std::ranges::all_of(group.voters,
                             [&](NodeId node) { return node == move.from || runs(node); });
}

}  // namespace

MovePlan PlanMoves(Groups groups, const std::vector<BalancedNode>& nodes,
                   const ManualMoves::Moves& orders, const ManualMoves::Moves& moving,
                   std::size_t replicas) {
  MovePlan plan;
  bool begins = false;
  const auto add = [&](const ReplicaMove& move) {
    const auto last = moving.find(move.partition);
    const bool begun = groups.at(move.partition).HasMember(move.move.to) ||
                       (last != moving.end() && last->second == move.move);
    if (begun || !begins) {
      plan.moves.push_back(move);
    }
    begins = begins || !begun;
  };
  for (const auto& [partition, move] : orders) {
    const auto found = groups.find(partition);
    if (found == groups.end()) {
      continue;
    }
    SurveyedGroup& group = found->second;
    const bool has_ended = HasEnded(group, move, replicas);
    if (move != kEndedMove && has_ended) {
      plan.ended.push_back(partition);
    }
    const bool moves = !has_ended && CanMove(group, move, nodes);
    group.stays = moves || group.learners.empty();  // Otherwise the balance ends what it has begun.
    if (moves) {
      add({.partition = partition, .move = move});
    }
  }
  if (const std::optional<ReplicaMove> move = PlanReplicaMove(groups, nodes, replicas)) {
    add(*move);
  }
  return plan;
}

}  // namespace quorate::cluster
