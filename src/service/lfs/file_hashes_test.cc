#include "service/lfs/file_hashes.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "env/posix/file_system.h"
#include "env/testing/manual_env.h"
#include "env/testing/temporary_folder.h"
#include "objects/lfs_doubt.h"

namespace quorate::service {
namespace {

class FileHashesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDirectories(std::filesystem::path(path_).parent_path()));
    ASSERT_TRUE(files_.WriteFile(path_, bytes_));
  }
  void Ask() {
    hashes_.Hash(
        store_, Sha256(bytes_), closing_.get_token(),
        [this](Result<std::string> checksums) { answers_.push_back(std::move(checksums)); });
  }

  const std::string bytes_ = std::string(3 << 20, 'x');
  env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  env::ManualEnv env_;
  objects::LfsStore store_{folder_.path(), files_, env_, 0};
  const std::string path_ = store_.PathOf(Sha256(bytes_));
  FileHashes hashes_{env_};
  std::stop_source closing_;
  std::vector<Result<std::string>> answers_;
};

TEST_F(FileHashesTest, ConcurrentDownloadsShareOneHash) {
  EXPECT_EQ(hashes_.FindChecksums(path_), "");
  objects::DoubtLfsFile(path_);
  Ask();
  Ask();
  EXPECT_TRUE(env_.RunOne());
  EXPECT_FALSE(env_.RunOne());
  ASSERT_EQ(answers_.size(), 2U);
  EXPECT_EQ(answers_[1].value().size(), 12U);
  EXPECT_EQ(hashes_.FindChecksums(path_), answers_[0].value());
  EXPECT_FALSE(objects::IsLfsFileDoubted(path_));
}

TEST_F(FileHashesTest, ADamagedFileGetsNoChecksumsUntilItIsRepaired) {
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));
  Ask();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kCorruption);
  EXPECT_EQ(hashes_.FindChecksums(path_), "");

  ASSERT_TRUE(files_.WriteAt(path_, 5, "x"));
  Ask();
  env_.RunUntilIdle();
  EXPECT_TRUE(answers_.at(1));
}

TEST_F(FileHashesTest, AClosingReplicaEndsTheHash) {
  Ask();
  closing_.request_stop();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kCancelled);
}

}  // namespace
}  // namespace quorate::service
