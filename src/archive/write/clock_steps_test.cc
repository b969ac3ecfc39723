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

}  // namespace
}  // namespace quorate::archive
