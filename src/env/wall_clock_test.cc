#include "env/wall_clock.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "env/testing/manual_env.h"

namespace quorate::env {
namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::microseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class WallClockTest : public testing::Test {
 protected:
  void Jump(microseconds ahead) { env_.SetWallBack(-ahead); }

  ManualEnv env_;
  WallClock clock_{env_};
};

TEST_F(WallClockTest, ChangesGetTheTimeOfTheMajority) {
  const microseconds truth = env_.WallUnix();
  clock_.NoteMajority(seconds(5));
  EXPECT_EQ(clock_.corrected().WallUnix(), truth) << "a small difference stays";
  Jump(-days(20));
  clock_.NoteMajority({});  // From before the step.
  clock_.NoteMajority(-days(20));
  EXPECT_EQ(clock_.corrected().WallUnix(), truth);
  EXPECT_EQ(clock_.Now(), truth - days(20));

  Jump(days(20));
  EXPECT_EQ(clock_.corrected().WallUnix(), truth);
  clock_.NoteMajority(-days(20));  // From before the step.
  EXPECT_EQ(clock_.corrected().WallUnix(), truth);

  Jump(days(3));
  clock_.Start();
  clock_.NoteMajority(days(3));
  EXPECT_EQ(clock_.corrected().WallUnix(), truth);
}

TEST_F(WallClockTest, WarnsWhileItDiffersFromOtherNodes) {
  clock_.NoteDifference(std::nullopt);
  EXPECT_EQ(clock_.Warning(), std::nullopt);
  clock_.NoteDifference(seconds(-5));
  EXPECT_EQ(clock_.Warning(), "its clock is 5 seconds behind other nodes");
  clock_.NoteDifference(seconds(1));
  EXPECT_EQ(clock_.Warning(), std::nullopt);
}

TEST_F(WallClockTest, NoScheduleWaitsForTheFuture) {
  const microseconds now = clock_.Now();
  EXPECT_FALSE(clock_.HasPassed(now - hours(23), days(1)));
  EXPECT_TRUE(clock_.HasPassed(now - hours(24), days(1)));
  EXPECT_FALSE(clock_.HasPassed(now + seconds(5), days(1)));
  EXPECT_TRUE(clock_.HasPassed(now + minutes(5), days(1)));
}

}  // namespace
}  // namespace quorate::env
