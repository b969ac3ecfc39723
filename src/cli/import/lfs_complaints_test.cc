#include "cli/import/lfs_complaints.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::cli {
namespace {

// As git-lfs 3.7 frames its errors.
LfsComplaints FailedFetch(const std::string& lines) {
  return LfsComplaints("Fetching reference 3c1c18e7\n" + lines +
                       "\nerror: failed to fetch some objects from 'http://old/a.git/info/lfs'\n");
}

TEST(LfsComplaintsTest, EachFileGetsItsOwnReason) {
  const std::string id(64, 'a');
  const LfsComplaints complaints = FailedFetch(
      "[" + id + "] disk: [500] disk\nLFS: why?\nLFS: why?\nServer error: http://old/7?sig=secret");
  EXPECT_FALSE(complaints.is_general());
  EXPECT_EQ(complaints.About(id), "[" + id + "] disk: [500] disk");
  EXPECT_EQ(complaints.About(std::string(64, 'b')), "LFS: why?; Server error: http://old/7");
}

TEST(LfsComplaintsTest, ARefusedBatchIsGeneralAndKeepsAllLines) {
  const LfsComplaints complaints = FailedFetch("batch response: over quota\nBuy more");
  EXPECT_TRUE(complaints.is_general());
  EXPECT_EQ(complaints.About("ab"), "batch response: over quota; Buy more");
  EXPECT_TRUE(LfsComplaints("Could not scan for Git LFS files\n").is_general());
}

TEST(LfsComplaintsTest, AServerWithoutLfsHasNotFailed) {
  EXPECT_FALSE(
      FailedFetch("batch response: Repository or object not found: http://old").is_general());
  EXPECT_FALSE(LfsComplaints("").is_general());
}

TEST(LfsComplaintsTest, TheStatusOfAFileDecides) {
  EXPECT_EQ(JudgeLfsComplaint("[ab] gone: [410] gone"), git::LfsFault::kFileLost);
  EXPECT_EQ(JudgeLfsComplaint("expected OID ab, got cd"), git::LfsFault::kFileNotIntact);
  EXPECT_TRUE(FailedFetch("[ab] slow down: [429] slow down").is_general());
}

}  // namespace
}  // namespace quorate::cli
