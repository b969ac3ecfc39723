#include "cluster/placement/move_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/testing/prng.h"

namespace quorate::cluster {
namespace {

constexpr PartitionId kFirst{2};
constexpr PartitionId kSecond{3};
constexpr MemberMove kOrder{.from = NodeId{1}, .to = NodeId{4}};

std::vector<BalancedNode> BalancedNodes(std::uint64_t count) {
  std::vector<BalancedNode> nodes;
  for (std::uint64_t id = 1; id <= count; ++id) {
    nodes.push_back({.node = NodeId{id}});
  }
  return nodes;
}

// All on the first three nodes, so that the balance wants to give the fourth one some.
Groups CrowdedGroups() {
  Groups groups;
  for (std::uint64_t id = 2; id < 8; ++id) {
    groups[PartitionId{id}] = {.partition = PartitionId{id},
                               .voters = {NodeId{1}, NodeId{2}, NodeId{3}}};
  }
  return groups;
}

ManualMoves::Moves Moves(const MovePlan& plan) {
  ManualMoves::Moves moves;
  for (const std::vector<ReplicaMove>* list : {&plan.beginning, &plan.continuing}) {
    for (const ReplicaMove& move : *list) {
      moves.emplace(move.partition, move.move);
    }
  }
  return moves;
}

MovePlanner PlannerOf(const Groups& groups) {
  MovePlanner planner;
  for (const auto& [partition, group] : groups) {
    planner.Update(group);
  }
  planner.ReconsiderAll();
  return planner;
}

BalanceRound RoundOf(std::uint64_t nodes) {
  return {.nodes = BalancedNodes(nodes), .moves_max = 30};
}

// Each move ends one round after its order. Returns their number.
std::size_t MoveUntilDone(MovePlanner& planner, BalanceRound round) {
  std::size_t moves = 0;
  for (int rounds = 0; planner.HasWork() && rounds < 5000; ++rounds) {
    round.knows_space = rounds % 5 == 0;
    for (const ReplicaMove& move : planner.Plan(round, {}).continuing) {
      SurveyedGroup group = planner.groups().at(move.partition);
      std::ranges::replace(group.voters, move.move.from, move.move.to);
      planner.Update(group);
      ++moves;
    }
  }
  EXPECT_FALSE(planner.HasWork()) << "it never ends";
  return moves;
}

// On the first three nodes.
void AddFamily(Groups& groups, std::uint64_t count, std::uint64_t shared, std::uint64_t own = 0) {
  const PartitionId first{groups.size() + 2};
  for (PartitionId id = first; id.value < first.value + count; id = id.Next()) {
    groups[id] = {.partition = id,
                  .voters = {NodeId{1}, NodeId{2}, NodeId{3}},
                  .bytes = shared + own,
                  .shared = shared,
                  .family = shared > 0 ? first : PartitionId{}};
  }
}

TEST(MovePlanTest, AnOrderEndsWhenTheNewReplicaVotes) {
  Groups groups = {{kFirst, {.partition = kFirst, .voters = {NodeId{1}, NodeId{2}, NodeId{3}}}}};
  MovePlan plan = PlannerOf(groups).Plan(RoundOf(4), {{kFirst, kOrder}});
  EXPECT_EQ(Moves(plan), (ManualMoves::Moves{{kFirst, kOrder}}));
  EXPECT_TRUE(plan.ended.empty());

  // The old node may have a replica again since then.
  groups.at(kFirst).voters = {NodeId{1}, NodeId{2}, NodeId{4}};
  plan = PlannerOf(groups).Plan(RoundOf(4), {{kFirst, kOrder}});
  EXPECT_TRUE(Moves(plan).empty());
  EXPECT_EQ(plan.ended, std::vector{kFirst});

  groups.at(kFirst).voters = {NodeId{1}, NodeId{2}, NodeId{3}};
  plan = PlannerOf(groups).Plan(RoundOf(4), {{kFirst, kEndedMove}});
  EXPECT_TRUE(Moves(plan).empty());
  EXPECT_TRUE(plan.ended.empty()) << "once is enough";
}

// Otherwise the leader would forget the order, and remove any of the four.
TEST(MovePlanTest, AnOrderGoesOnWhileBothReplicasVote) {
  const Groups groups = {
      {kFirst, {.partition = kFirst, .voters = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}}}}};
  const MovePlan plan = PlannerOf(groups).Plan(RoundOf(4), {{kFirst, kOrder}});
  EXPECT_EQ(Moves(plan), (ManualMoves::Moves{{kFirst, kOrder}}));
  EXPECT_TRUE(plan.ended.empty());
}

TEST(MovePlanTest, AnOrderDoesNotInterruptTheBalance) {
  Groups groups = CrowdedGroups();
  groups.at(kSecond).learners = {NodeId{4}};
  const ManualMoves::Moves moves = Moves(PlannerOf(groups).Plan(RoundOf(4), {{kFirst, kOrder}}));
  EXPECT_TRUE(moves.contains(kFirst));
  EXPECT_TRUE(moves.contains(kSecond));
}

TEST(MovePlanTest, MovesBeginInStepsUpToTheLimitAndHoldBackNoOrder) {
  Groups groups;
  AddFamily(groups, 500, 0);
  MovePlanner planner = PlannerOf(groups);
  for (const std::size_t moving : {10U, 20U, 30U, 30U}) {  // No replica ever gets into its group.
    EXPECT_EQ(Moves(planner.Plan(RoundOf(4), {})).size(), moving);
  }
  constexpr PartitionId kLast{501};
  EXPECT_EQ(planner.Plan(RoundOf(4), {{kLast, kOrder}}).beginning.at(0).partition, kLast);
}

TEST(MovePlanTest, NewNodesGetTheirShareWithoutASpareMove) {
  Groups groups;
  AddFamily(groups, 2500, 0);
  MovePlanner planner = PlannerOf(groups);
  EXPECT_EQ(MoveUntilDone(planner, {.nodes = BalancedNodes(5), .moves_max = 900}), 3000U);
  EXPECT_EQ(NodeLoads(planner.groups()).Of(NodeId{5}).replicas, 1500U);
}

TEST(MovePlanTest, TheLastOfManyGroupsIsFound) {
  Groups groups;
  AddFamily(groups, 3 * MovePlanner::kSeenInOneRound, 0);
  for (auto& [partition, group] : groups) {  // Node 9 is away, so these stay.
    group.voters.back() = partition == groups.rbegin()->first ? NodeId{3} : NodeId{9};
  }
  MovePlanner planner = PlannerOf(groups);
  EXPECT_TRUE(planner.Plan(RoundOf(4), {}).beginning.empty()) << "a round sees only some";
  EXPECT_GE(MoveUntilDone(planner, RoundOf(4)), 1U);
}

TEST(MovePlanTest, ANodeGetsOneHugeReplicaAtATime) {
  Groups groups;
  AddFamily(groups, 20, 0, 1 << 30);
  MovePlanner planner = PlannerOf(groups);
  planner.Plan(RoundOf(5), {});
  EXPECT_EQ(Moves(planner.Plan(RoundOf(5), {})).size(), 2U)
      << "its other turn stays free for repairs";
}

TEST(MovePlanTest, FamiliesMoveWhole) {
  constexpr std::uint64_t kShared = 100 << 20;
  Groups groups;
  for (int family = 0; family < 8; ++family) {
    AddFamily(groups, 50, kShared);
  }
  MovePlanner planner = PlannerOf(groups);
  MoveUntilDone(planner, RoundOf(4));
  for (const BalancedNode& node : BalancedNodes(4)) {
    EXPECT_EQ(NodeLoads(planner.groups()).Of(node.node).bytes, 6 * kShared);
  }
}

TEST(MovePlanTest, AFamilyIsSplitOnlyIfItsForksOutweighItsFiles) {
  for (const std::uint64_t forks : {20U, 1000U}) {
    Groups groups;
    AddFamily(groups, forks, 100 << 20);
    MovePlanner planner = PlannerOf(groups);
    MoveUntilDone(planner, {.nodes = BalancedNodes(4), .moves_max = 150});
    EXPECT_EQ(NodeLoads(planner.groups()).Of(NodeId{4}).replicas, forks == 20 ? 0U : 750U);
  }
}

TEST(MovePlanTest, RandomFamiliesComeToRestOnLittleMoreDisk) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    Groups groups;
    for (std::uint64_t left = 4 + prng.Below(12); left > 0; --left) {
      const std::uint64_t shared = prng.OneIn(4) ? 0 : (std::uint64_t{16} << 20) << prng.Below(8);
      const std::uint64_t own = prng.OneIn(2) ? 0 : (std::uint64_t{1} << 20) << prng.Below(6);
      AddFamily(groups, 1 + prng.Below(20), shared, own);
    }
    MovePlanner planner = PlannerOf(groups);
    const BalanceRound round = RoundOf(4 + prng.Below(4));
    EXPECT_LE(MoveUntilDone(planner, round), 2 * kDefaultReplicas * groups.size());
    std::uint64_t bytes = 0;
    for (const BalancedNode& node : round.nodes) {
      bytes += NodeLoads(planner.groups()).Of(node.node).bytes;
    }
    EXPECT_LE(bytes, kDefaultReplicas * NodeLoads(groups).Of(NodeId{1}).bytes * 3 / 2);
  }
}

// A fork would pass for empty, and a node would copy all its files.
TEST(MovePlanTest, ANewGroupStaysUntilItIsMeasured) {
  MovePlanner planner;
  planner.Plan(RoundOf(4), {});
  for (const auto& [partition, group] : CrowdedGroups()) {
    planner.Update(group);
  }
  EXPECT_TRUE(planner.Plan(RoundOf(4), {}).beginning.empty());
  EXPECT_GT(MoveUntilDone(planner, RoundOf(4)), 0U);
}

TEST(MovePlanTest, AMoveEndsWithItsTargetOrItsRepository) {
  MovePlanner planner = PlannerOf(CrowdedGroups());
  const PartitionId deleted = planner.Plan(RoundOf(4), {}).beginning.at(0).partition;
  planner.Erase(deleted);
  EXPECT_FALSE(Moves(planner.Plan(RoundOf(4), {})).contains(deleted));
  EXPECT_TRUE(Moves(planner.Plan(RoundOf(3), {})).empty());
  EXPECT_FALSE(planner.HasWork());
}

TEST(MovePlanTest, AStalledMoveDoesNotKeepAFullNodeFromRelief) {
  for (const bool has_learner : {false, true}) {
    Groups groups;
    AddFamily(groups, 3, 0, 1 << 30);
    MovePlanner planner = PlannerOf(groups);
    BalanceRound round = RoundOf(4);
    round.nodes.front().is_full = true;
    SurveyedGroup stalled = groups.at(planner.Plan(round, {}).beginning.at(0).partition);
    if (has_learner) {
      stalled.learners = {NodeId{4}};
      stalled.too_large_for = NodeId{4};
      planner.Update(stalled);
    }
    MovePlan plan;
    for (int rounds = 0; rounds < 20 && plan.beginning.empty(); ++rounds) {
      plan = planner.Plan(round, {});
    }
    EXPECT_EQ(plan.beginning.size(), 1U);
    EXPECT_FALSE(Moves(plan).contains(stalled.partition));
  }
}

TEST(MovePlanTest, AnOrderWaitsWhileAnotherMemberIsAway) {
  const Groups groups = {
      {kFirst, {.partition = kFirst, .voters = {NodeId{1}, NodeId{2}, NodeId{5}}}}};
  const MovePlan plan = PlannerOf(groups).Plan(RoundOf(4), {{kFirst, kOrder}});
  EXPECT_TRUE(Moves(plan).empty());
  EXPECT_TRUE(plan.ended.empty());
}

}  // namespace
}  // namespace quorate::cluster
