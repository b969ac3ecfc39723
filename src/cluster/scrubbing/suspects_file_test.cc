#include "cluster/scrubbing/suspects_file.h"

#include <gtest/gtest.h>

#include <string>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

class SuspectsFileTest : public testing::Test {
 protected:
  env::PosixFileSystem files_;
  const env::TemporaryFolder folder_;
  const std::string path_ = folder_.path() + "/suspects";
};

TEST_F(SuspectsFileTest, VerdictsFollowTheNumbersThatEarlierReleasesRead) {
  const DamageVerdicts suspects = {
      {StorageId{2}, {.damage = KnownDamage::kObjects, .fenced = true}},
      {StorageId{3}, {}},
      {StorageId{4}, {.damage = KnownDamage::kReferences, .serves = true}},
      {StorageId{5}, {.damage = KnownDamage::kLfsFiles}},
      {StorageId{6}, {.damage = KnownDamage::kUnreadable}}};

  ASSERT_TRUE(SaveSuspects(suspects, folder_.path(), files_));

  EXPECT_EQ(files_.ReadFile(path_).value(),
            "2\n3\n4\n5\n6\ndamaged 2 objects fenced\ndamaged 4 references serves\n"
            "damaged 5 lfs\ndamaged 6 unreadable\n");
  EXPECT_EQ(LoadSuspects(folder_.path(), files_).value(), suspects);

  ASSERT_TRUE(SaveSuspects({}, folder_.path(), files_));
  EXPECT_FALSE(files_.Exists(path_));
  EXPECT_TRUE(LoadSuspects(folder_.path(), files_).value().empty());
}

TEST_F(SuspectsFileTest, ALineThatCannotBeReadIsNoVerdict) {
  ASSERT_TRUE(files_.WriteFile(
      path_, "2\n?\n3\n\ndamaged 2 obj\ndamaged 7 objects\ndamaged 3\nmended 3 objects\n"));

  EXPECT_EQ(LoadSuspects(folder_.path(), files_).value(),
            (DamageVerdicts{{StorageId{2}, {}}, {StorageId{3}, {}}}));
}

}  // namespace
}  // namespace quorate::cluster
