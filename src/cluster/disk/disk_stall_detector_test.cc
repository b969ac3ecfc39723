#include "cluster/disk/disk_stall_detector.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>

#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class DiskStallDetectorTest : public testing::Test {
 protected:
  void Pass(milliseconds time) {
    for (; time.count() > 0; time -= DiskStallDetector::kPeriod) {
      env_.Advance(DiskStallDetector::kPeriod);
      watch_.Tick();
    }
  }
  std::unique_ptr<DiskTimes::Operation> Begin(const std::string& path, DiskWork work,
                                              std::uint64_t bytes = 0) {
    return std::make_unique<DiskTimes::Operation>(times_, "/data/" + path, work, bytes);
  }
  // One a second. Each takes so long.
  void Probe(const std::string& path, int count, milliseconds each = milliseconds(100)) {
    for (int i = 0; i < count; ++i) {
      auto probe = Begin(path, DiskWork::kProbe);
      Pass(each);
      probe.reset();
      Pass(seconds(1) - each);
    }
  }
  std::set<std::string> TakeDue() {
    std::set<std::string> due;
    while (const auto folder = times_.TakeFolderToProbe()) {
      due.insert(*folder);
    }
    return due;
  }

  env::ManualEnv env_;
  env::FakeMetrics metrics_;
  DiskTimes times_{"/data", env_, metrics_};
  DiskStallDetector watch_{times_};
};

TEST_F(DiskStallDetectorTest, ASlowWriteIsRememberedForAWhile) {
  Pass(seconds(60));
  EXPECT_FALSE(watch_.IsSlow());
  auto write = Begin("db", DiskWork::kStoreSync);
  Pass(seconds(2));
  EXPECT_TRUE(watch_.Check());
  write.reset();
  Pass(seconds(9));
  EXPECT_EQ(watch_.Problem(), "a write of its log took more than a second (volume DIR/db)");
  Pass(seconds(2));
  EXPECT_FALSE(watch_.IsSlow());
}

TEST_F(DiskStallDetectorTest, AVolumeThatStandsStillSendsClientsAwayAndThenHangs) {
  times_.NoteMount("/data/partitions/7");
  auto probe = Begin("partitions/7/PROBE", DiskWork::kProbe);
  Probe("partitions/70", 6);
  ASSERT_FALSE(watch_.Check());
  EXPECT_EQ(watch_.Check().error().message(),
            "the disk of this node does not answer: DIR/partitions/7 (objects)");
  EXPECT_EQ(watch_.SyncTime(), seconds(6));
  EXPECT_EQ(metrics_.Value("quorate_disk_wait_seconds", {{"volume", "partitions/7"}}), 6);
  EXPECT_FALSE(watch_.Hangs());
  Probe("db", 25);
  EXPECT_TRUE(watch_.Hangs());
  probe.reset();
  Pass(seconds(1));
  EXPECT_TRUE(watch_.Check());
  EXPECT_FALSE(watch_.Hangs());
}

TEST_F(DiskStallDetectorTest, ProbesDoNotCountAsUse) {
  auto sync = Begin("partitions/7", DiskWork::kSync);
  Pass(seconds(2));
  EXPECT_TRUE(times_.WasUsedWithin(seconds(1)));
  sync.reset();
  EXPECT_TRUE(times_.WasUsedWithin(seconds(1)));
  Probe("db", 2);
  const auto probe = Begin("db", DiskWork::kProbe);
  EXPECT_FALSE(times_.WasUsedWithin(seconds(1)));
}

TEST_F(DiskStallDetectorTest, WritesThatWaitForEachOtherAreNotSlow) {
  auto running = Begin("db", DiskWork::kStoreSync);
  for (int i = 0; i < 100; ++i) {
    auto next = Begin("db", DiskWork::kStoreSync);
    Pass(milliseconds(900));
    running = std::move(next);
  }
  EXPECT_FALSE(watch_.IsSlow());
  EXPECT_EQ(
      metrics_.Observations("quorate_disk_sync_seconds", {{"volume", "db"}, {"size", "small"}}),
      100);
}

TEST_F(DiskStallDetectorTest, LongSyncsOfMuchDataAreNotSlow) {
  const auto pack = Begin("partitions/2/pack", DiskWork::kSync, 5 << 20);
  const auto all = Begin("partitions", DiskWork::kSyncOfAll);
  const auto entry = Begin("db", DiskWork::kStoreSync, 50 << 20);
  const auto after_entry = Begin("db", DiskWork::kStoreWrite);
  Probe("partitions", 100);
  EXPECT_FALSE(watch_.IsSlow());
  EXPECT_EQ(watch_.SyncTime(), milliseconds(100));
}

TEST_F(DiskStallDetectorTest, AProbeThatWaitsForMuchDataEndsTheProcessLater) {
  Begin("partitions/2/pack", DiskWork::kWrite, 200 << 20);
  const auto all = Begin("", DiskWork::kSyncOfAll);
  const auto probe = Begin("db", DiskWork::kProbe);
  Pass(seconds(14));
  EXPECT_TRUE(watch_.Check());
  Pass(seconds(85));
  EXPECT_FALSE(watch_.Check());
  EXPECT_FALSE(watch_.Hangs());
  Pass(seconds(2));
  EXPECT_TRUE(watch_.Hangs());
}

TEST_F(DiskStallDetectorTest, OneStuckWriteOnAWorkingVolumeNeverEndsTheProcess) {
  const auto write = Begin("db", DiskWork::kStoreWrite);
  Probe("db", 10);
  EXPECT_TRUE(watch_.IsSlow());
  EXPECT_TRUE(watch_.Check());
  Probe("db", 100);
  EXPECT_FALSE(watch_.Check());
  EXPECT_FALSE(watch_.Hangs());
}

TEST_F(DiskStallDetectorTest, APausedProcessDoesNotBlameItsDisk) {
  Probe("db", 3);
  auto probe = Begin("db", DiskWork::kProbe);
  env_.Advance(seconds(600));
  watch_.Tick();
  probe.reset();
  watch_.Tick();
  EXPECT_FALSE(watch_.IsSlow());
  EXPECT_EQ(watch_.SyncTime(), milliseconds(100));
}

TEST_F(DiskStallDetectorTest, TheSyncTimeFollowsAChangeInBothDirections) {
  EXPECT_EQ(watch_.SyncTime(), seconds(0));
  Probe("partitions", 20);
  Probe("partitions", 2, milliseconds(700));
  EXPECT_EQ(watch_.SyncTime(), milliseconds(700));
  Probe("partitions", 2);
  EXPECT_EQ(watch_.SyncTime(), milliseconds(100));
}

TEST_F(DiskStallDetectorTest, OnlyVolumesWithoutARecentMeasurementAreProbed) {
  Pass(seconds(1));
  Begin("db", DiskWork::kStoreSync);
  EXPECT_EQ(TakeDue(), std::set<std::string>{"/data/partitions"});
  times_.NoteMount("/data/db");
  times_.NoteMount("/data/partitions");
  Pass(seconds(1));
  EXPECT_EQ(TakeDue(), (std::set<std::string>{"/data", "/data/db"})) << "one probe has not ended";
}

TEST_F(DiskStallDetectorTest, AWriteThatBeganDuringALongPauseIsWatchedAndNotYetSlow) {
  const auto write = Begin("db", DiskWork::kStoreSync);
  watch_.Tick(seconds(1));
  EXPECT_TRUE(watch_.NeedsWatching());
  Pass(milliseconds(500));
  EXPECT_FALSE(watch_.IsSlow());
  Pass(seconds(1));
  EXPECT_TRUE(watch_.IsSlow());
}

TEST_F(DiskStallDetectorTest, ProbesAtRestAreRareAndStillMeasureTheDisk) {
  int probes = 0;
  for (int second = 0; second < 40; ++second) {
    watch_.Tick(seconds(1));
    EXPECT_FALSE(watch_.NeedsWatching());
    EXPECT_TRUE(second < 15 || watch_.SyncTime() == milliseconds(3)) << second;
    if (const auto folder = times_.TakeFolderToProbe(/*at_rest=*/true)) {
      const DiskTimes::Operation probe(times_, *folder, DiskWork::kProbe);
      env_.Advance(milliseconds(3));
      ++probes;
    }
  }
  EXPECT_EQ(probes, 19);  // Two volumes, every four seconds.
}

}  // namespace
}  // namespace quorate::cluster
