#include "mirror/push_plan.h"

#include <gtest/gtest.h>

namespace quorate::mirror {
namespace {

// Only "a" is an ancestor of other commits.
std::string PlanOne(const std::string& ours, const std::string& theirs, const std::string& lease,
                    bool force = false, const std::string& name = "refs/heads/main") {
  const auto side = [&name](const std::string& value) {
    return value.empty() ? RefValues() : RefValues{{name, value}};
  };
  const auto is_forward = [](const std::string& from, const std::string& /*to*/) {
    return from == "a";
  };
  const PushPlan plan =
      PlanPush({side(ours), side(theirs), side(lease)}, force, is_forward).value();
  if (!plan.pushes.empty()) {
    return "push under " + plan.pushes.front().lease;
  }
  if (!plan.settled.empty()) {
    return "settle at " + plan.settled.at(name);
  }
  return plan.diverged.empty() ? "nothing" : "diverged";
}

TEST(PushPlanTest, ReplacesAndDeletesWhatItHasSent) {
  EXPECT_EQ(PlanOne("b", "", ""), "push under b");
  EXPECT_EQ(PlanOne("c", "b", "b"), "push under c b");
  EXPECT_EQ(PlanOne("", "b", "b"), "push under b");
  EXPECT_EQ(PlanOne("b", "b", "b"), "nothing");
}

TEST(PushPlanTest, OnlyForceLosesWhatOthersHavePutThere) {
  EXPECT_EQ(PlanOne("c", "x", "b"), "diverged");
  EXPECT_EQ(PlanOne("", "x", "b"), "diverged");
  EXPECT_EQ(PlanOne("", "a", ""), "nothing");
  EXPECT_EQ(PlanOne("c", "a", ""), "push under c");
  EXPECT_EQ(PlanOne("c", "a", "", false, "refs/tags/v1"), "diverged");
  // If a forced push fails, the next ordinary one must not finish it.
  EXPECT_EQ(PlanOne("c", "x", "b", true), "push under c b");
  EXPECT_EQ(PlanOne("", "x", "", true), "push under ");
}

TEST(PushPlanTest, TheNextLeaderContinuesWhetherOrNotAPushHasArrived) {
  EXPECT_EQ(PlanOne("d", "b", "c b"), "push under d b c");
  EXPECT_EQ(PlanOne("d", "c", "c b"), "push under d c b");
  EXPECT_EQ(PlanOne("c", "c", "c b"), "settle at c");
  EXPECT_EQ(PlanOne("", "", "b"), "settle at ");
}

TEST(PushPlanTest, AFullLeaseKeepsTheValueOfTheTarget) {
  EXPECT_EQ(PlanOne("j", "b", "i h g f e d c b"), "push under j b i h g f e d");
}

}  // namespace

}  // namespace quorate::mirror
