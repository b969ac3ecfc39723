#include "archive/write/clock_steps.h"

#include <gtest/gtest.h>

namespace quorate::archive {
namespace {

TEST(ClockStepsTest, AFaultEndsWhenTheClockReturns) {
  using std::chrono::seconds;
  ClockSteps steps;
  const auto note = [&steps](int uptime, int error) {
    return steps.Note(seconds(uptime), seconds(100'000 + uptime + error));
  };
  const auto at = [](int uptime) { return MicrosOfSeconds(100'000 + uptime); };
  EXPECT_FALSE(note(0, 500));
  EXPECT_TRUE(note(1, 0)) << "it has started with a wrong clock";
  EXPECT_FALSE(note(10, 0));
  EXPECT_TRUE(note(11, 9000));
  EXPECT_FALSE(note(20, 9000));
  EXPECT_TRUE(note(21, -4000));
  EXPECT_TRUE(steps.TakeFaults().empty());

  EXPECT_TRUE(note(30, 0));
  const std::vector<ClockFault> faults = steps.TakeFaults();
  ASSERT_EQ(faults.size(), 2U);
  EXPECT_EQ(faults[0].Place(at(9015)), (TimeSpan{at(15), at(15)}));
  EXPECT_EQ(faults[0].Place(at(9025)), std::nullopt);
  EXPECT_EQ(faults[1].Place(at(25 - 4000)), (TimeSpan{at(25), at(25)}));
}

TEST(ClockStepsTest, OtherNodesExposeAStepBeforeTheClockReturns) {
  using std::chrono::seconds;
  ClockSteps steps;
  steps.Note(seconds(10), seconds(100'010));
  steps.Note(seconds(11), seconds(91'011));
  steps.NoteDifference(seconds(0));
  steps.NoteDifference(seconds(9000));
  EXPECT_TRUE(steps.TakeFaults().empty()) << "the step may be a correction";

  steps.NoteDifference(seconds(-9000));
  steps.NoteDifference(seconds(-9000));
  const std::vector<ClockFault> faults = steps.TakeFaults();
  ASSERT_EQ(faults.size(), 1U);
  const std::int64_t truth = MicrosOfSeconds(100'012);
  EXPECT_EQ(faults[0].Place(MicrosOfSeconds(91'012)), (TimeSpan{truth, truth}));
}

TEST(ClockStepsTest, AMajorityExposesAStart) {
  using std::chrono::seconds;
  ClockSteps steps;
  steps.Note(seconds(10), seconds(91'010));
  steps.NoteError(seconds(0));
  steps.Note(seconds(11), seconds(91'011));
  steps.NoteError(seconds(-9000));
  steps.NoteError(seconds(-9000));
  const std::vector<ClockFault> faults = steps.TakeFaults();
  ASSERT_EQ(faults.size(), 1U);
  const std::int64_t truth = MicrosOfSeconds(100'010);
  EXPECT_EQ(faults[0].Place(MicrosOfSeconds(91'010)), (TimeSpan{truth, truth}));
}

}  // namespace
}  // namespace quorate::archive
