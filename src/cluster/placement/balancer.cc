#include "cluster/placement/balancer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/placement/move_plan.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kBalancerTimeout(10);
// Asking every node about every group costs something, so a balanced cluster is asked seldom.
constexpr std::chrono::seconds kRest(60);
constexpr int kLeaderAttempts = 8;  // In one round. Each plan looks at all groups.

}  // namespace

void Balancer::Continue() {
  if (!deps_.meta.status().leading) {
    return;
  }
  std::vector<BalancedNode> nodes = deps_.roles.ListToBalance();
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  ManualMoves::Moves orders = deps_.orders.List();
  if (nodes.size() < 2 || (nodes == nodes_ && orders == orders_ && now < rests_until_)) {
    return;
  }
  nodes_ = std::move(nodes);
  orders_ = std::move(orders);
  deps_.orders.Forget();
  Groups groups = deps_.survey.Ask();
  for (auto& [partition, group] : groups) {  // To the plans, a learner is a replica that moves.
    std::erase_if(group.learners, [this](NodeId node) { return deps_.roles.IsReadReplica(node); });
  }
  const bool replica = MoveReplicas(groups);
  const bool leader = MoveLeader(groups);
  rests_until_ = replica || leader ? now : now + kRest;
}

std::vector<BalancedNode> Balancer::NodesWithRooms() const {
  const NodeSpaceMap rooms = deps_.capacity.List();
  std::vector<BalancedNode> nodes = nodes_;
  for (BalancedNode& node : nodes) {
    if (const auto space = rooms.find(node.node); space != rooms.end()) {
      node.spare = space->second.spare;
    }
  }
  return nodes;
}

bool Balancer::MoveReplicas(const Groups& groups) {
  const MovePlan plan =
      PlanMoves(groups, NodesWithRooms(), orders_, moving_, deps_.roles.replicas());
  if (!plan.ended.empty()) {
    deps_.orders.End(plan.ended, orders_);
  }
  moving_.clear();
  for (const ReplicaMove& move : plan.moves) {
    moving_.emplace(move.partition, move.move);
    Order(groups.at(move.partition), move.move);
  }
  return !plan.moves.empty();
}

void Balancer::Order(const SurveyedGroup& group, const MemberMove& move) {
  deps_.env.logger.Info(
      "replica moves",
      {{"partition", group.partition.value}, {"from", move.from.value}, {"to", move.to.value}});
  // Any of them may lead before the move ends.
  for (const NodeId voter : group.voters) {
    deps_.placement.OrderMoveAt(voter, group.partition, move);
  }
  deps_.placement.OrderMoveAt(move.to, group.partition, move);
}

// If one leader is busy, another group may do as well.
bool Balancer::MoveLeader(Groups groups) {
  for (auto& [partition, group] : groups) {
    group.leader_stays = deps_.chosen.IsChosen(partition, group.leader);
  }
  bool wanted = false;
  for (int attempt = 0; attempt < kLeaderAttempts; ++attempt) {
    const std::optional<LeaderMove> move = PlanLeaderMove(groups, nodes_);
    if (!move) {
      break;
    }
    wanted = true;
    if (AskLeader(*move)) {
      deps_.env.logger.Info("leadership moves", {{"partition", move->partition.value},
                                                 {"from", move->from.value},
                                                 {"to", move->to.value}});
      break;
    }
    groups.erase(move->partition);
  }
  return wanted;
}

Status Balancer::AskLeader(const LeaderMove& move) {
  if (move.from == self()) {
    return deps_.placement.MoveLeader(move.partition, move.to);
  }
  QUORATE_TRY(internal::WaitForCall(
      deps_.links, move.from, peer::Channel::kCalls, internal::kMoveLeader,
      EncodeFields(internal::MoveLeaderRequest{.partition = move.partition, .to = move.to}),
      kBalancerTimeout));
  return Ok();
}

}  // namespace quorate::cluster
