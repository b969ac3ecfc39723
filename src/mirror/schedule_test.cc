#include "mirror/schedule.h"

#include <gtest/gtest.h>

namespace quorate::mirror {
namespace {

TEST(ScheduleTest, ChoosesTheLeaderOrElseTheNewestReplica) {
  Answers answers = {{NodeId{1}, {}}};
  EXPECT_EQ(ChooseNode(answers, "a"), NodeId{});
  answers[NodeId{2}].replicas["a"] = {.applied = Lsn{8}};
  answers[NodeId{3}].replicas["a"] = {.applied = Lsn{9}};
  EXPECT_EQ(ChooseNode(answers, "a"), NodeId{3});
  answers[NodeId{2}].replicas["a"].leads = true;
  EXPECT_EQ(ChooseNode(answers, "a"), NodeId{2});
}

}  // namespace

}  // namespace quorate::mirror
