#include "cluster/placement/move_plan.h"

#include <algorithm>
#include <functional>
#include <utility>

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
    return std::ranges::contains(nodes, node, &BalancedNode::node);
  };
  const auto target = std::ranges::find(nodes, move.to, &BalancedNode::node);
  return target != nodes.end() && !target->is_full && !target->takes_over &&
         std::ranges::all_of(group.voters,
                             [&](NodeId node) { return node == move.from || runs(node); });
}

// Returns the last one. `key` gives the id of an item.
template <class List, class Key>
PartitionId AddNextCandidates(const List& list, Key key, PartitionId last, BalanceRound& round) {
  auto next = list.upper_bound(last);
  for (std::size_t left = std::min(list.size(), MovePlanner::kSeenInOneRound); left > 0; --left) {
    next = next == list.end() ? list.begin() : next;
    last = std::invoke(key, *next++);
    round.candidates.insert(last);
  }
  return last;
}

}  // namespace

void MovePlanner::Update(SurveyedGroup group) {
  if (group.partition == kMetaPartition) {
    return;
  }
  const SurveyedGroup* const known = table_.Find(group.partition);
  if (known == nullptr && has_planned_) {
    new_.insert(group.partition);
  }
  const bool differs =
      known != nullptr &&
      (known->bytes != group.bytes || !std::ranges::is_permutation(known->voters, group.voters));
  if ((differs || !group.learners.empty()) && changed_.size() < kSeenInOneRound) {
    changed_.insert(group.partition);
  }
  table_.Put(std::move(group));
}

void MovePlanner::ReconsiderAll() {
  all_.left = table_.groups().size();
  large_.left = table_.large().size();
}

bool MovePlanner::HasWork() const {
  return !planned_.empty() || !postponed_.empty() || !unmeasured_.empty() || all_.left > 0 ||
         large_.left > 0;
}

std::set<PartitionId> MovePlanner::ListBegun() const {
  std::set<PartitionId> begun;
  for (const auto& [partition, planned] : planned_) {
    if (planned.has_begun) {
      begun.insert(partition);
    }
  }
  return begun;
}

MovePlan MovePlanner::Plan(BalanceRound round, const ManualMoves::Moves& orders) {
  MovePlan plan;
  const bool has_moved = !planned_.empty() || !postponed_.empty();
  has_planned_ = true;
  ChooseCandidates(round);
  DropFinished(round, orders);
  DropStalled(round);
  FollowOrders(orders, round, plan);
  for (const auto& [partition, planned] : planned_) {
    round.moving.push_back({.partition = partition, .move = planned.move});
  }
  const BalancePlan balance = PlanReplicaMoves(table_, round);
  for (const ReplicaMove& move : balance.moves) {
    planned_.emplace(move.partition, Planned{.move = move.move});
  }
  if (round.nodes.size() <= round.replicas) {  // No node is free.
    all_.left = large_.left = 0;
    unmeasured_.clear();
  } else if (has_moved || balance.has_more) {
    ReconsiderAll();
  }
  Begin(round.moves_max, plan);
  return plan;
}

void MovePlanner::ChooseCandidates(BalanceRound& round) {
  round.candidates = std::exchange(changed_, {});
  all_.last = AddNextCandidates(table_.groups(), &Groups::value_type::first, all_.last, round);
  all_.left -= std::min(all_.left, kSeenInOneRound);
  if (round.knows_space) {
    large_.last = AddNextCandidates(table_.large(), std::identity(), large_.last, round);
    large_.left -= std::min(large_.left, kSeenInOneRound);
    AddNextCandidates(unmeasured_, std::identity(), PartitionId{}, round);
    unmeasured_ = std::exchange(new_, {});
  }
  round.staying = unmeasured_;
}

void MovePlanner::DropFinished(const BalanceRound& round, const ManualMoves::Moves& orders) {
  std::erase_if(planned_, [&](const auto& one) {
    const SurveyedGroup* const group = table_.Find(one.first);
    const MemberMove& move = one.second.move;
    if (group == nullptr || HasEnded(*group, move, round.replicas) ||
        !CanMove(*group, move, round.nodes)) {
      return true;
    }
    const auto order = orders.find(one.first);
    if (one.second.is_ordered) {
      return order == orders.end() || order->second != move;
    }
    // The number of replicas may have changed.
    const std::size_t voters = round.replicas + (Votes(*group, move.to) ? 1 : 0);
    return group->voters.size() != voters || (order != orders.end() && !group->HasMember(move.to));
  });
}

// Such a move would keep a full node from all other relief. Its order runs out, and the leader then removes the learner.
void MovePlanner::DropStalled(BalanceRound& round) {
  constexpr int kPatience = 12;
  const int passed = round.knows_space ? 1 : 0;
  for (auto one = planned_.begin(); one != planned_.end();) {
    auto& [partition, planned] = *one;
    const SurveyedGroup& group = table_.groups().at(partition);
    planned.unheeded += planned.has_begun && !group.HasMember(planned.move.to) ? passed : 0;
    if (!planned.is_ordered &&
        (planned.unheeded > kPatience || group.too_large_for == planned.move.to)) {
      postponed_[partition] = kPatience;
      one = planned_.erase(one);
    } else {
      ++one;
    }
  }
  for (auto& [partition, left] : postponed_) {
    left -= passed;
    if (const SurveyedGroup* const group = table_.Find(partition);
        group != nullptr && group->learners.empty()) {
      round.staying.insert(partition);
    }
  }
  std::erase_if(postponed_, [](const auto& one) { return one.second <= 0; });
}

void MovePlanner::FollowOrders(const ManualMoves::Moves& orders, BalanceRound& round,
                               MovePlan& plan) {
  for (const auto& [partition, move] : orders) {
    const SurveyedGroup* const group = table_.Find(partition);
    if (group == nullptr) {
      continue;
    }
    const bool has_ended = HasEnded(*group, move, round.replicas);
    if (move != kEndedMove && has_ended) {
      plan.ended.push_back(partition);
    }
    if (!has_ended && CanMove(*group, move, round.nodes)) {
      Planned& planned = planned_[partition];
      planned = {
          .move = move, .is_ordered = true, .has_begun = planned.has_begun && planned.move == move};
    } else if (group->learners.empty()) {  // Otherwise the balance ends what it has begun.
      round.staying.insert(partition);
    }
  }
}

// A family may have more replicas than can move at once. A move begins with an election, so few begin together. One that
// stalls holds back no order.
void MovePlanner::Begin(std::size_t moves_max, MovePlan& plan) {
  constexpr std::size_t kRoundsToFill = 3;
  const std::size_t beginning_max = (moves_max + kRoundsToFill - 1) / kRoundsToFill;
  std::map<NodeId, std::size_t> running;  // By target.
  for (const auto& [partition, planned] : planned_) {
    if (planned.has_begun) {
      ++running[planned.move.to];
      plan.continuing.push_back({.partition = partition, .move = planned.move});
    }
  }
  std::map<NodeId, std::size_t> beginning;
  for (const bool ordered : {true, false}) {
    for (auto& [partition, planned] : planned_) {
      const NodeId to = planned.move.to;
      if (!planned.has_begun && planned.is_ordered == ordered && beginning[to] < beginning_max &&
          (ordered || running[to] < moves_max)) {
        planned.has_begun = true;
        ++beginning[to];
        ++running[to];
        plan.beginning.push_back({.partition = partition, .move = planned.move});
      }
    }
  }
}

}  // namespace quorate::cluster
