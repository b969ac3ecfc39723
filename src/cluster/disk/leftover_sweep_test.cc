#include "cluster/disk/leftover_sweep.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

TEST(LeftoverSweepTest, VisitsAFewPartitionsAtATimeAndNoneThatIsOpen) {
  const env::TemporaryFolder folder;
  env::PosixFileSystem files;
  const auto root = [&folder](StorageId id) {
    return folder.path() + "/" + std::to_string(id.value);
  };
  std::vector<StorageId> all;
  for (std::uint64_t i = 1; i <= 5; ++i) {
    all.push_back(StorageId{i});
    ASSERT_TRUE(files.CreateDirectories(root(StorageId{i}) + "/incoming/push"));
  }
  const auto left = [&] {
    std::string ids;
    for (const StorageId id : all) {
      ids += std::filesystem::exists(root(id) + "/incoming") ? std::to_string(id.value) : "";
    }
    return ids;
  };

  LeftoverSweep sweep(files, root, all);
  sweep.LeaveAlone(StorageId{2});
  sweep.Continue(2);
  EXPECT_EQ(left(), "245");
  sweep.Continue(100);
  EXPECT_EQ(left(), "2");
}

}  // namespace
}  // namespace quorate::cluster
