#include "cluster/disk/disk_guard.h"

#include <gtest/gtest.h>

#include "env/testing/fake_metrics.h"
#include "env/testing/fake_mounts.h"
#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

using env::FreeSpace;
using std::chrono::milliseconds;

class DiskGuardTest : public testing::Test {
 protected:
  DiskGuardTest() {
    disks_.Mount("/usr");
    EXPECT_TRUE(volumes_.Use("/"));
    EXPECT_TRUE(volumes_.Use("/usr"));
  }

  // What a push is told when the sample is due again.
  std::string Answer() {
    env_.Advance(milliseconds(200));
    const Status checked = guard_.Check();
    return checked
               ? "ok"
               : std::string(CodeName(checked.error().code())) + ": " + checked.error().message();
  }

  env::ManualEnv env_;
  env::FakeMetrics metrics_;
  env::FakeMounts disks_;
  Volumes volumes_{disks_};
  const DiskGuard guard_{{.bytes = 64 << 20, .files = 1000}, volumes_, env_, metrics_};
};

TEST_F(DiskGuardTest, RefusesBelowTheReserveAndWorksAgainWithSpace) {
  disks_.SetSpace("", FreeSpace{.bytes = (12 << 20) + 1});
  EXPECT_EQ(Answer(), "resource_exhausted: disk is almost full: 12 MiB free, 64 MiB are kept");

  disks_.SetSpace("", FreeSpace{.bytes = 64 << 20});
  EXPECT_EQ(Answer(), "ok");
}

TEST_F(DiskGuardTest, RefusesBeforeNoMoreFilesCanBeMade) {
  disks_.SetSpace("", FreeSpace{.files = 999});
  EXPECT_EQ(Answer(),
            "resource_exhausted: disk is almost full: space for 999 more files, 1000 are kept");

  disks_.SetSpace("", FreeSpace{.files = 1000});
  EXPECT_EQ(Answer(), "ok");
}

TEST_F(DiskGuardTest, WorkThatFreesSpaceGetsHalfOfTheReserve) {
  disks_.SetSpace("", FreeSpace{.bytes = 40 << 20, .files = 500});
  EXPECT_NE(Answer(), "ok");
  EXPECT_TRUE(guard_.CheckInNeed(8 << 20));
  EXPECT_FALSE(guard_.CheckInNeed(9 << 20));

  disks_.SetSpace("", FreeSpace{.bytes = 40 << 20, .files = 499});
  guard_.Sample();
  EXPECT_FALSE(guard_.CheckInNeed(0));
}

TEST_F(DiskGuardTest, TheFullestFileSystemDecides) {
  disks_.SetSpace("", FreeSpace{.bytes = 1 << 30, .files = 5000});
  disks_.SetSpace("/usr", FreeSpace{.bytes = 1 << 20, .files = 5000});

  EXPECT_EQ(Answer(), "resource_exhausted: disk is almost full: 1 MiB free, 64 MiB are kept");
}

TEST_F(DiskGuardTest, AsksTheSystemOnlyNowAndThen) {
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(guard_.Check());
  }
  EXPECT_EQ(disks_.Inspect("").questions, 1);

  env_.Advance(milliseconds(199));
  EXPECT_TRUE(guard_.Check());
  EXPECT_EQ(disks_.Inspect("").questions, 1);

  env_.Advance(milliseconds(1));
  EXPECT_TRUE(guard_.Check());
  EXPECT_EQ(disks_.Inspect("").questions, 2);
}

TEST_F(DiskGuardTest, TheLastSampleAsksNobody) {
  guard_.Sample();
  const int questions = disks_.Inspect("").questions;
  const std::uint64_t spare = guard_.LastSpare();
  EXPECT_EQ(disks_.Inspect("").questions, questions);
  EXPECT_EQ(spare, guard_.Spare());
}

TEST_F(DiskGuardTest, ASystemThatDoesNotSayStopsNobody) {
  for (const std::string disk : {"", "/usr"}) {
    disks_.SetSpace(disk, Error(Code::kInternal, "statvfs"));
  }

  EXPECT_EQ(Answer(), "ok");
}

TEST_F(DiskGuardTest, MetricsSayWhatIsLeftOnEachFileSystem) {
  disks_.SetSpace("", FreeSpace{.bytes = 70, .files = 80});
  disks_.SetSpace("/usr", FreeSpace{.bytes = 90});  // It has no limit of files.

  guard_.Sample();

  EXPECT_EQ(metrics_.Value("quorate_disk_free_bytes", {{"path", "/"}}), 70);
  EXPECT_EQ(metrics_.Value("quorate_disk_free_files", {{"path", "/"}}), 80);
  EXPECT_EQ(metrics_.Value("quorate_disk_free_bytes", {{"path", "/usr"}}), 90);
  EXPECT_EQ(metrics_.Value("quorate_disk_free_files", {{"path", "/usr"}}), std::nullopt);
}

}  // namespace
}  // namespace quorate::cluster
