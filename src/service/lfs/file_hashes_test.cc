#include "service/lfs/file_hashes.h"

#include <gtest/gtest.h>

#include <atomic>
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
  void Ask(FileHashes::Reason reason = FileHashes::Reason::kDoubt) {
    const auto repair = [this] {
      ++repairs_;
      return has_source_ ? files_.WriteFile(path_, bytes_) : Error(Code::kCorruption, "lost");
    };
    hashes_.Verify(
        {.store = store_,
         .id = Sha256(bytes_),
         .reason = reason,
         .closing = closing_.get_token(),
         .repair = repair},
        [this](Result<std::string> checksums) { answers_.push_back(std::move(checksums)); });
  }

  const std::string bytes_ = std::string(3 << 20, 'x');
  env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  env::ManualEnv env_;
  objects::LfsStore store_{folder_.path(), files_, env_, 0};
  const std::string path_ = store_.PathOf(Sha256(bytes_));
  std::atomic<bool> stopping_ = false;
  FileHashes hashes_{env_, env_, stopping_};
  bool has_source_ = true;
  int repairs_ = 0;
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
  has_source_ = false;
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

TEST_F(FileHashesTest, DownloadsBeforeAndDuringARepairShareIt) {
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));
  Ask();
  Ask();
  EXPECT_TRUE(env_.RunOne());
  Ask();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(2).value().size(), 12U);

  Ask();  // This one has read the damaged file, but comes after the repair.
  env_.RunUntilIdle();
  EXPECT_TRUE(answers_.at(3));
  EXPECT_EQ(repairs_, 1);
}

TEST_F(FileHashesTest, OnlyADoubtHashesAFileThatGotItsChecksumsMeanwhile) {
  Ask();
  env_.RunUntilIdle();
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));  // A hash would notice that.

  Ask(FileHashes::Reason::kNoChecksums);
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(1).value(), answers_.at(0).value());
  EXPECT_EQ(repairs_, 0);

  Ask();
  env_.RunUntilIdle();
  EXPECT_EQ(repairs_, 1);
}

TEST_F(FileHashesTest, AClosingReplicaEndsTheHash) {
  Ask();
  closing_.request_stop();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kUnavailable);
}

TEST_F(FileHashesTest, AStoppingNodeEndsTheHash) {
  Ask();
  stopping_ = true;
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kUnavailable);
}

}  // namespace
}  // namespace quorate::service
