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
  void Restart(microseconds stopped_for, bool has_other_nodes = false) {
    const WallClock::Memory memory = clock_.Remember();
    Jump(stopped_for);
    clock_.Start(memory, has_other_nodes);
  }
  bool Removes() const { return clock_.Cutoff(days(10)).has_value(); }

  ManualEnv env_;
  WallClock clock_{env_};
};

TEST_F(WallClockTest, TimeThatPassesAndSmallStepsCauseNoDoubt) {
  env_.Advance(days(400));
  Jump(minutes(10));
  EXPECT_EQ(clock_.Cutoff(days(10)).value(), env_.WallUnix() - days(10));
}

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

  Restart(days(3), /*has_other_nodes=*/true);
  clock_.NoteMajority(days(3));
  EXPECT_EQ(clock_.corrected().WallUnix(), truth);
}

TEST_F(WallClockTest, AJumpIsDoubtedUntilTheClockReturns) {
  Jump(days(365));
  EXPECT_EQ(clock_.Cutoff(days(10)).error().message(),
            "this node removes nothing by age, because its clock has jumped 365 days ahead");
  EXPECT_EQ(clock_.Now(), env_.WallUnix()) << "tokens end by the plain reading";
  Jump(-days(365));
  EXPECT_EQ(clock_.Cutoff(days(10)).value(), env_.WallUnix() - days(10));
}

TEST_F(WallClockTest, TheLastJumpIsDoubtedForADay) {
  Jump(hours(2));
  EXPECT_FALSE(Removes());
  env_.Advance(hours(23));
  Jump(days(365));
  EXPECT_FALSE(Removes());
  env_.Advance(hours(23));
  EXPECT_FALSE(Removes());
  env_.Advance(hours(1));
  EXPECT_TRUE(Removes());
}

TEST_F(WallClockTest, ARestartEndsTheDoubtAfterAJump) {
  Jump(days(365));
  Restart(minutes(1));
  EXPECT_TRUE(Removes()) << "the doubted reading is the last one";
}

TEST_F(WallClockTest, ASoleNodeDoubtsALongStopForADay) {
  Restart(days(30));
  EXPECT_TRUE(Removes());
  Restart(days(31));
  EXPECT_EQ(clock_.Warning(), "by its clock it was stopped for 31 days");
  env_.Advance(hours(23));
  EXPECT_FALSE(Removes());
  env_.Advance(hours(1));
  EXPECT_TRUE(Removes());
}

TEST_F(WallClockTest, OtherNodesDecideAfterAStart) {
  Restart(days(31), /*has_other_nodes=*/true);
  clock_.NoteDifference(std::nullopt);
  EXPECT_FALSE(Removes());
  EXPECT_EQ(clock_.Warning(), std::nullopt) << "every start would cause one";
  clock_.NoteDifference(seconds(-5));
  EXPECT_EQ(clock_.Warning(), "its clock is 5 seconds behind other nodes");
  env_.Advance(days(2));
  EXPECT_FALSE(Removes());
  clock_.NoteDifference(microseconds(0));
  EXPECT_TRUE(Removes());
}

TEST_F(WallClockTest, ANodeThatReachesNoOtherJudgesLikeASoleOne) {
  Restart(hours(1), /*has_other_nodes=*/true);
  env_.Advance(WallClock::kCompareWithin);
  EXPECT_TRUE(Removes());
  Restart(days(31), /*has_other_nodes=*/true);
  env_.Advance(WallClock::kCompareWithin);
  EXPECT_FALSE(Removes());
}

TEST_F(WallClockTest, RemembersTheTimesOfAClockThatWasBehind) {
  Jump(days(5));
  EXPECT_FALSE(Removes());
  Jump(-days(5));
  EXPECT_TRUE(Removes());
  Restart(days(5));
  EXPECT_EQ(clock_.FindTimesBehind(), WallClock::Span()) << "it only returned from the future";

  Jump(-days(100));
  const microseconds running = clock_.Now();
  Jump(days(100));
  EXPECT_TRUE(clock_.FindTimesBehind().Contains(running));

  Restart(-days(200));
  const microseconds started = clock_.Now();
  Restart(hours(8));
  Restart(days(200));
  EXPECT_TRUE(clock_.FindTimesBehind().Contains(started));
  EXPECT_FALSE(clock_.FindTimesBehind().Contains(clock_.Now() - days(99)));
}

TEST_F(WallClockTest, AStopLongAfterACorrectionIsNoSignOfAClockThatWasBehind) {
  Restart(hours(2));
  Jump(-hours(2));
  EXPECT_FALSE(Removes());
  env_.Advance(days(5));
  Restart(days(2));
  EXPECT_EQ(clock_.FindTimesBehind(), WallClock::Span());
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
