#include "service/lfs/file_verifier.h"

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

class FileVerifierTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.CreateDirectories(std::filesystem::path(path_).parent_path()));
    ASSERT_TRUE(files_.WriteFile(path_, bytes_));
  }
  void Ask(FileVerifier::Reason reason = FileVerifier::Reason::kDoubt) {
    const auto repair = [this](const std::stop_token& cancelled) -> Status {
      if (cancelled.stop_requested()) {
        return Error(Code::kUnavailable, "stopped");
      }
      ++repairs_;
      return has_source_ ? files_.WriteFile(path_, bytes_) : Error(Code::kCorruption, "lost");
    };
    verifier_.Verify(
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
  FileVerifier verifier_{env_, env_};
  bool has_source_ = true;
  int repairs_ = 0;
  std::stop_source closing_;
  std::vector<Result<std::string>> answers_;
};

TEST_F(FileVerifierTest, ConcurrentDownloadsShareOneHash) {
  EXPECT_EQ(verifier_.FindChecksums(path_), "");
  objects::DoubtLfsFile(path_);
  Ask();
  Ask();
  EXPECT_TRUE(env_.RunOne());
  EXPECT_FALSE(env_.RunOne());
  ASSERT_EQ(answers_.size(), 2U);
  EXPECT_EQ(answers_[1].value().size(), 12U);
  EXPECT_EQ(verifier_.FindChecksums(path_), answers_[0].value());
  EXPECT_FALSE(objects::IsLfsFileDoubted(path_));
}

TEST_F(FileVerifierTest, ADamagedFileGetsNoChecksumsUntilItIsRepaired) {
  has_source_ = false;
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));
  Ask();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kCorruption);
  EXPECT_EQ(verifier_.FindChecksums(path_), "");

  ASSERT_TRUE(files_.WriteAt(path_, 5, "x"));
  Ask();
  env_.RunUntilIdle();
  EXPECT_TRUE(answers_.at(1));
}

TEST_F(FileVerifierTest, DownloadsBeforeAndDuringARepairShareIt) {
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

TEST_F(FileVerifierTest, OnlyADoubtHashesAFileThatGotItsChecksumsMeanwhile) {
  Ask();
  env_.RunUntilIdle();
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));  // A hash would notice that.

  Ask(FileVerifier::Reason::kNoChecksums);
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(1).value(), answers_.at(0).value());
  EXPECT_EQ(repairs_, 0);

  Ask();
  env_.RunUntilIdle();
  EXPECT_EQ(repairs_, 1);
}

TEST_F(FileVerifierTest, ADoubtThatJoinsARequestForChecksumsGetsItsRepair) {
  Ask();
  env_.RunUntilIdle();
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));

  Ask(FileVerifier::Reason::kNoChecksums);
  Ask();
  env_.RunUntilIdle();
  EXPECT_TRUE(answers_.at(2));
  EXPECT_EQ(repairs_, 1);
}

TEST_F(FileVerifierTest, AClosingReplicaEndsTheHash) {
  Ask();
  closing_.request_stop();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kUnavailable);
}

TEST_F(FileVerifierTest, AStoppingNodeEndsTheHash) {
  Ask();
  verifier_.GiveUp();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kUnavailable);
}

TEST_F(FileVerifierTest, AStoppingNodeEndsTheRepair) {
  ASSERT_TRUE(files_.WriteAt(path_, 5, "y"));
  Ask();
  EXPECT_TRUE(env_.RunOne());
  verifier_.GiveUp();
  env_.RunUntilIdle();
  EXPECT_EQ(answers_.at(0).error().code(), Code::kUnavailable);
  EXPECT_EQ(repairs_, 0);
}

}  // namespace
}  // namespace quorate::service
