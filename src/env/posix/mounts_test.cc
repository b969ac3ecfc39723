#include "env/posix/mounts.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "env/testing/temporary_folder.h"

namespace quorate::env {
namespace {

class PosixMountsTest : public testing::Test {
 protected:
  const TemporaryFolder folder_;
  PosixMounts mounts_;
};

TEST_F(PosixMountsTest, AVolumeIsSyncedAndSaysHowMuchRoomItHas) {
  const std::unique_ptr<Volume> volume = mounts_.OpenVolume(folder_.path()).value();

  EXPECT_TRUE(volume->Sync());
  EXPECT_GT(volume->GetFreeSpace().value().bytes, 0U);
  EXPECT_GT(volume->GetFreeSpace().value().files, 0U);
}

TEST_F(PosixMountsTest, PathsOnOneFileSystemHaveTheSameVolume) {
  std::filesystem::create_directory(folder_.path() + "/a");
  const std::uint64_t id = mounts_.OpenVolume(folder_.path()).value()->id();

  EXPECT_EQ(mounts_.OpenVolume(folder_.path() + "/a").value()->id(), id);
  EXPECT_NE(mounts_.OpenVolume("/proc").value()->id(), id);
}

// /proc is such a file system: it reports 0 of 0.
TEST_F(PosixMountsTest, AFileSystemWithoutATableOfFilesHasNoLimit) {
  EXPECT_EQ(mounts_.OpenVolume("/proc").value()->GetFreeSpace().value().files, FreeSpace::kNoLimit);
}

TEST_F(PosixMountsTest, APathThatDoesNotExistIsNotFound) {
  EXPECT_EQ(mounts_.OpenVolume(folder_.path() + "/none").error().code(), Code::kNotFound);
}

}  // namespace
}  // namespace quorate::env
