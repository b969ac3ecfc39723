#include "cluster/placement/balancer.h"

#include <optional>
#include <utility>

#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kBalancerTimeout(10);
// Asking every node about its open groups costs something, so a balanced cluster is asked seldom.
constexpr std::chrono::seconds kRest(60);
constexpr int kLeaderAttempts = 8;  // In one round. Each plan looks at all open groups.
constexpr std::size_t kVerifiedInOneRound = 200;
constexpr std::size_t kCatalogMovesUpTo = 100;  // Repositories.

}  // namespace

void Balancer::Continue() {
  if (!deps_.meta.status().leading) {
    state_ = {};
    return;
  }
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  if (NoteChanges()) {
    state_.planner.ReconsiderAll();
    // Between two rounds the table may still take a repository that has just grown for a small one.
    state_.rests_until = state_.next_round = now;
  }
  const bool has_work = state_.planner.HasWork();
  if (state_.nodes.size() < 2 || (!has_work && now < state_.rests_until)) {
    return;
  }
  if (now >= state_.next_round) {
    deps_.orders.Forget();
    Groups led = SurveyChanged();
    deps_.capacity.Refresh();  // Afterwards, so that it counts each copy that has ended.
    MoveReplicas(/*is_round=*/true);
    const bool goes_on = MoveLeader(std::move(led)) || state_.planner.HasWork();
    state_.next_round = deps_.env.clock.Monotonic() + deps_.round;
    state_.rests_until = goes_on ? now : now + kRest;
  } else if (has_work) {
    Survey(ListMoving());
    MoveReplicas(/*is_round=*/false);
  }
  deps_.env.rest->DisturbIf(has_work || now >= state_.rests_until);
}

bool Balancer::NoteChanges() {
  const auto update = [](auto& known, const auto& present) {
    return std::exchange(known, present) != present;
  };
  // A node that has just joined would pass for one with a disk without limit.
  std::vector<BalancedNode> heard = deps_.roles.ListToBalance();
  const NodeSpaceMap rooms = deps_.capacity.List();
  if (std::erase_if(heard, [&rooms](const auto& one) { return !rooms.contains(one.node); }) > 0) {
    deps_.capacity.AskOthers();
  }
  const bool nodes = update(state_.nodes, heard);
  const bool orders = update(state_.orders, deps_.orders.List());
  const bool replicas = update(state_.replicas, deps_.roles.replicas());
  return nodes || orders || replicas;
}

std::set<PartitionId> Balancer::ListMoving() const {
  std::set<PartitionId> moving = state_.planner.ListBegun();
  for (const auto& [partition, move] : state_.orders) {
    if (move != kEndedMove) {
      moving.insert(partition);
    }
  }
  return moving;
}

// A survey misses the groups whose nodes do not answer, and a node that crashes forgets its last changes. So each round
// also asks about the next few of all groups that the catalog or the planner has.
void Balancer::AddNextToVerify(std::set<PartitionId>& partitions) {
  const std::vector<PartitionId> next =
      deps_.catalog.ListPartitionsAfter(state_.verified, kVerifiedInOneRound);
  partitions.insert(next.begin(), next.end());
  const bool is_last = next.size() < kVerifiedInOneRound;
  const Groups& known = state_.planner.groups();
  const auto end = is_last ? known.end() : known.upper_bound(next.back());
  for (auto one = known.upper_bound(state_.verified); one != end; ++one) {
    partitions.insert(one->first);
  }
  state_.verified = is_last ? PartitionId{} : next.back();
}

// This and the next two return the groups that have a leader.
Groups Balancer::SurveyChanged() {
  const std::optional<std::set<PartitionId>> changed = deps_.survey.AskWhichChanged(state_.cursors);
  std::set<PartitionId> partitions = ListMoving();
  AddNextToVerify(partitions);
  if (changed) {
    partitions.insert(changed->begin(), changed->end());
    return Survey(partitions);
  }
  ForgetDeleted(partitions);
  const std::size_t known = state_.planner.groups().size();
  Groups led = Learn(deps_.survey.Ask());
  if (state_.planner.groups().size() > known) {
    state_.planner.ReconsiderAll();
  }
  return led;
}

Groups Balancer::Survey(const std::set<PartitionId>& partitions) {
  Groups led = Learn(deps_.survey.AskAbout(partitions));
  ForgetDeleted(partitions);
  return led;
}

Groups Balancer::Learn(Groups groups) {
  Groups led;
  for (; !groups.empty(); groups.erase(groups.begin())) {
    SurveyedGroup& group = groups.begin()->second;
    // To the plans, a learner is a replica that moves.
    std::erase_if(group.learners, [this](NodeId node) { return deps_.roles.IsReadReplica(node); });
    if (group.leader != NodeId{}) {
      led.emplace(group.partition, group);
    }
    state_.planner.Update(std::move(group));
  }
  return led;
}

void Balancer::ForgetDeleted(const std::set<PartitionId>& partitions) {
  for (const PartitionId partition : partitions) {
    if (deps_.catalog.IsDeleted(partition)) {
      state_.planner.Erase(partition);
    }
  }
}

void Balancer::MoveReplicas(bool is_round) {
  BalanceRound round{.nodes = state_.nodes,
                     .replicas = state_.replicas,
                     .moves_max = deps_.moves_max,
                     .knows_space = is_round};
  NodeSpaceMap rooms = deps_.capacity.List();
  for (BalancedNode& node : round.nodes) {
    node.spare = rooms[node.node].spare;
  }
  const MovePlan plan = state_.planner.Plan(std::move(round), state_.orders);
  if (!plan.ended.empty()) {
    deps_.orders.End(plan.ended, state_.orders);
  }
  for (const ReplicaMove& move : plan.beginning) {
    deps_.env.logger.Info("replica moves", {{"partition", move.partition.value},
                                            {"from", move.move.from.value},
                                            {"to", move.move.to.value}});
    Order(move);
  }
  if (is_round) {  // An order may get lost, and lasts only a minute.
    for (const ReplicaMove& move : plan.continuing) {
      Order(move);
    }
  }
}

// Any member may lead before the move ends.
void Balancer::Order(const ReplicaMove& move) {
  for (const NodeId voter : state_.planner.groups().at(move.partition).voters) {
    deps_.placement.OrderMoveAt(voter, move.partition, move.move);
  }
  deps_.placement.OrderMoveAt(move.move.to, move.partition, move.move);
}

// If one leader is busy, another group may do as well.
bool Balancer::MoveLeader(Groups groups) {
  for (auto& [partition, group] : groups) {
    group.leader_stays =
        deps_.chosen.IsChosen(partition, group.leader) || state_.planner.IsPlanned(partition);
  }
  // A new leader of the catalog surveys all groups, and writes a full manifest.
  if (const auto meta = groups.find(kMetaPartition);
      meta != groups.end() && deps_.catalog.size() > kCatalogMovesUpTo) {
    meta->second.leader_stays = true;
  }
  bool wanted = false;
  for (int attempt = 0; attempt < kLeaderAttempts; ++attempt) {
    const std::optional<LeaderMove> move = PlanLeaderMove(groups, state_.nodes);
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
      deps_.links, move.from, internal::kMoveLeader,
      EncodeFields(internal::MoveLeaderRequest{.partition = move.partition, .to = move.to}),
      kBalancerTimeout));
  return Ok();
}

}  // namespace quorate::cluster
