#include "txn/pace.h"

#include <gtest/gtest.h>

#include <chrono>

namespace quorate::txn {
namespace {

using namespace std::chrono_literals;

constexpr Pace::OtherNode kNearNode{.alive = true, .round_trip = 30ms, .sync = 20ms};
constexpr Pace::OtherNode kFarNode{.alive = true, .round_trip = 2s};
constexpr Pace::OtherNode kLostNode{.alive = false, .round_trip = 2s};
constexpr Pace::OtherNode kHungNode{.alive = true, .sync = 20s};

TEST(PaceTest, ExtendsNothingAmongFastNodes) {
  Pace pace;
  pace.Follow(20ms, {kNearNode, kLostNode});
  EXPECT_EQ(pace.round(), 0ms);
  EXPECT_EQ(pace.ExtendCall(2s), 2s);
}

TEST(PaceTest, OneFarNodeExtendsOnlyCallsUntilItIsNeeded) {
  Pace pace;
  pace.Follow(0ms, {kNearNode, kFarNode});
  EXPECT_EQ(pace.Extend(10s), 10s);
  EXPECT_EQ(pace.ExtendCall(2s), 8s);

  pace.Follow(0ms, {kLostNode, kFarNode});
  EXPECT_EQ(pace.Extend(10s), 26s);
}

TEST(PaceTest, TwoFarNodesOfFiveMayBeInOneGroup) {
  Pace pace;
  pace.Follow(0ms, {kNearNode, kFarNode, kNearNode, kFarNode});
  EXPECT_EQ(pace.round(), 2s);
}

TEST(PaceTest, FollowsTheDiskOfASingleNode) {
  Pace pace;
  pace.Follow(2s, {});
  EXPECT_EQ(pace.round(), 4s);
}

TEST(PaceTest, ExtendsNothingWithoutAMajority) {
  Pace pace;
  pace.Follow(2s, {kFarNode, kFarNode});
  pace.Follow(2s, {kLostNode, kHungNode});
  EXPECT_EQ(pace.Extend(10s), 10s);
}

TEST(PaceTest, WaitsShrinkSlowly) {
  Pace pace;
  pace.Follow(0ms, {kFarNode, kFarNode});
  pace.Follow(0ms, {kNearNode, kNearNode});
  EXPECT_EQ(pace.round(), 0ms);
  EXPECT_GT(pace.Extend(10s), 25s);

  for (auto passed = 0ms; passed < 1min; passed += Pace::kPeriod) {
    pace.Follow(0ms, {kNearNode, kNearNode});
  }
  EXPECT_EQ(pace.Extend(10s), 10s);
}

TEST(PaceTest, WaitsOutlastALongElectionTimeout) {
  EXPECT_EQ(Pace(10s).Extend(10s), 46s);
}

TEST(PaceTest, OnlyCallsWaitForAReadReplica) {
  Pace pace;
  const Pace::OtherNode reader{.alive = true, .round_trip = 1s, .may_vote = false};
  pace.Follow(0ms, {kNearNode, kLostNode, reader});
  EXPECT_EQ(pace.Extend(10s), 10s);
  EXPECT_EQ(pace.ExtendCall(10s), 13s);
}

}  // namespace
}  // namespace quorate::txn
