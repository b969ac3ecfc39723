#include "cluster/placement/move_plan.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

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
  for (const ReplicaMove& move : plan.moves) {
    moves.emplace(move.partition, move.move);
  }
  return moves;
}

TEST(MovePlanTest, AnOrderEndsWhenTheNewReplicaVotes) {
  Groups groups = {{kFirst, {.partition = kFirst, .voters = {NodeId{1}, NodeId{2}, NodeId{3}}}}};
  MovePlan plan = PlanMoves(groups, BalancedNodes(4), {{kFirst, kOrder}}, {}, kDefaultReplicas);
  EXPECT_EQ(Moves(plan), (ManualMoves::Moves{{kFirst, kOrder}}));
  EXPECT_TRUE(plan.ended.empty());

  // The old node may have a replica again since then.
  groups.at(kFirst).voters = {NodeId{1}, NodeId{2}, NodeId{4}};
  plan = PlanMoves(groups, BalancedNodes(4), {{kFirst, kOrder}}, {}, kDefaultReplicas);
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_EQ(plan.ended, std::vector{kFirst});

  groups.at(kFirst).voters = {NodeId{1}, NodeId{2}, NodeId{3}};
  plan = PlanMoves(groups, BalancedNodes(4), {{kFirst, kEndedMove}}, {}, kDefaultReplicas);
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(plan.ended.empty()) << "once is enough";
}

// Otherwise the leader would forget the order, and remove any of the four.
TEST(MovePlanTest, AnOrderGoesOnWhileBothReplicasVote) {
  const Groups groups = {
      {kFirst, {.partition = kFirst, .voters = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}}}}};
  const MovePlan plan =
      PlanMoves(groups, BalancedNodes(4), {{kFirst, kOrder}}, {}, kDefaultReplicas);
  EXPECT_EQ(Moves(plan), (ManualMoves::Moves{{kFirst, kOrder}}));
  EXPECT_TRUE(plan.ended.empty());
}

TEST(MovePlanTest, AnOrderDoesNotInterruptTheBalance) {
  Groups groups = CrowdedGroups();
  groups.at(kSecond).learners = {NodeId{4}};
  const ManualMoves::Moves moves =
      Moves(PlanMoves(groups, BalancedNodes(4), {{kFirst, kOrder}}, {}, kDefaultReplicas));
  EXPECT_TRUE(moves.contains(kFirst));
  EXPECT_TRUE(moves.contains(kSecond));
}

TEST(MovePlanTest, OneMoveBeginsAtATimeAndNoneHoldsBackTheNext) {
  const Groups groups = CrowdedGroups();
  const ManualMoves::Moves orders = {{kFirst, kOrder}, {kSecond, kOrder}};
  ManualMoves::Moves moving;
  for (std::size_t round = 1; round <= 3; ++round) {  // Neither replica ever gets into its group.
    moving = Moves(PlanMoves(groups, BalancedNodes(4), orders, moving, kDefaultReplicas));
    EXPECT_EQ(moving.size(), round);
  }
}

TEST(MovePlanTest, AnOrderWaitsWhileAnotherMemberIsAway) {
  const Groups groups = {
      {kFirst, {.partition = kFirst, .voters = {NodeId{1}, NodeId{2}, NodeId{5}}}}};
  const MovePlan plan =
      PlanMoves(groups, BalancedNodes(4), {{kFirst, kOrder}}, {}, kDefaultReplicas);
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(plan.ended.empty());
}

}  // namespace
}  // namespace quorate::cluster
