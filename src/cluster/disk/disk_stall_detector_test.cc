#include "cluster/disk/disk_stall_detector.h"

#include <gtest/gtest.h>

#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

class DiskStallDetectorTest : public testing::Test {
 protected:
  void Pass(int seconds, bool disk_answers) {
    for (int tick = 0; tick < 10 * seconds; ++tick) {
      watch_.Tick();
      if (disk_answers) {
        env_.RunUntilIdle();
      }
    }
  }

  env::ManualEnv env_;
  DiskStallDetector watch_{env_};
};

TEST_F(DiskStallDetectorTest, ASlowWriteIsRememberedForAWhile) {
  Pass(60, /*disk_answers=*/true);
  EXPECT_FALSE(watch_.IsSlow());
  Pass(2, /*disk_answers=*/false);
  EXPECT_TRUE(watch_.Check());
  Pass(9, /*disk_answers=*/true);
  EXPECT_TRUE(watch_.IsSlow());
  Pass(2, /*disk_answers=*/true);
  EXPECT_FALSE(watch_.IsSlow());
}

TEST_F(DiskStallDetectorTest, ADiskThatStandsStillSendsClientsAwayAndThenHangs) {
  Pass(6, /*disk_answers=*/false);
  EXPECT_FALSE(watch_.Check());
  EXPECT_FALSE(watch_.Hangs());
  Pass(25, /*disk_answers=*/false);
  EXPECT_TRUE(watch_.Hangs());
  Pass(1, /*disk_answers=*/true);
  EXPECT_TRUE(watch_.Check());
  EXPECT_FALSE(watch_.Hangs());
}

}  // namespace
}  // namespace quorate::cluster
