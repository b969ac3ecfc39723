#include "cluster/disk/volumes.h"

#include <gtest/gtest.h>

#include "env/testing/fake_mounts.h"

namespace quorate::cluster {
namespace {

class VolumesTest : public testing::Test {
 protected:
  VolumesTest() { mounts_.Mount("/data/far"); }

  env::FakeMounts mounts_;
  Volumes volumes_{mounts_};
};

TEST_F(VolumesTest, EachFileSystemIsSyncedOnce) {
  for (const std::string path : {"/data", "/data/near", "/data/far", "/data/far/7"}) {
    ASSERT_TRUE(volumes_.Use(path));
  }

  ASSERT_TRUE(volumes_.Sync());

  EXPECT_EQ(mounts_.Inspect("").syncs, 1);
  EXPECT_EQ(mounts_.Inspect("/data/far").syncs, 1);
}

TEST_F(VolumesTest, EachEntranceToAnotherFileSystemIsAMountPoint) {
  for (const std::string path :
       {"/data", "/data/near", "/data/near/2", "/data/far/3", "/data/far/4"}) {
    ASSERT_TRUE(volumes_.Use(path));
  }

  EXPECT_EQ(volumes_.MountPoints(),
            (std::vector<std::string>{"/data", "/data/far/3", "/data/far/4"}));
}

TEST_F(VolumesTest, RoomIsToldByTheFirstPathOnAVolume) {
  mounts_.SetSpace("", env::FreeSpace{.bytes = 7, .files = 8});
  mounts_.SetSpace("/data/far", Error(Code::kInternal, "statvfs"));
  for (const std::string path : {"/data/near", "/data/far", "/data"}) {
    ASSERT_TRUE(volumes_.Use(path));
  }

  const std::vector<Volumes::Left> left = volumes_.GetFreeSpace();

  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0].path, "/data/near");
  EXPECT_EQ(left[0].space.bytes, 7U);
  EXPECT_EQ(left[0].space.files, 8U);
}

}  // namespace
}  // namespace quorate::cluster
