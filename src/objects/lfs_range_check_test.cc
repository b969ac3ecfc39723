#include "objects/lfs_range_check.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/block_checksums.h"

namespace quorate::objects {
namespace {

// The file has only zeros, except for the byte at `damaged_`.
class LfsRangeCheckTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kPiece = kLfsPieceBytes;

  void Note(std::uint64_t pieces, const Sha256Digest& id = Sha256("a")) {
    size_ = pieces * kPiece + 5;
    const std::string whole = ChecksumBlocks(std::string(kPiece, '\0'), kPiece);
    std::string checksums;
    for (std::uint64_t i = 0; i < pieces; ++i) {
      checksums += whole;
    }
    checksums_ = ChecksumLfsSpans(id, checksums + ChecksumBlocks(std::string(5, '\0'), kPiece));
  }
  Status Cover(LfsRangeCheck& check, std::uint64_t begin, std::uint64_t end) {
    const auto read = [this](std::uint64_t offset, std::size_t size_max) -> Result<std::string> {
      ++reads_;
      std::string bytes(std::min<std::uint64_t>(size_max, size_ - offset), '\0');
      if (damaged_ >= offset && damaged_ - offset < bytes.size()) {
        bytes[damaged_ - offset] = 'x';
      }
      return bytes;
    };
    const auto hash = [this] {
      ++hashes_;
      return damaged_ < size_ ? Status(Error(Code::kCorruption, "other bytes")) : Ok();
    };
    return check.Cover(begin, end, {.read = read, .hash = hash});
  }
  LfsRangeCheck Open() const { return {Sha256("a"), size_, checksums_}; }

  std::string checksums_;
  std::uint64_t size_ = 0;
  std::uint64_t damaged_ = UINT64_MAX;
  int reads_ = 0;
  int hashes_ = 0;
};

TEST_F(LfsRangeCheckTest, ReadsEachSpanOfTheRangeOnce) {
  Note(10);
  LfsRangeCheck check = Open();
  EXPECT_TRUE(Cover(check, 9 * kPiece - 1, 9 * kPiece + 1));
  EXPECT_TRUE(Cover(check, 9 * kPiece + 1, size_));
  EXPECT_EQ(reads_, 3);
  EXPECT_EQ(hashes_, 0);
}

TEST_F(LfsRangeCheckTest, FindsDamageInALargeFile) {
  Note(4000);
  damaged_ = size_ - 1;
  LfsRangeCheck check = Open();
  EXPECT_TRUE(Cover(check, 77 * kPiece, 77 * kPiece + 1));
  EXPECT_EQ(reads_, 5);
  EXPECT_EQ(Cover(check, size_ - 1, size_).error().code(), Code::kCorruption);
}

TEST_F(LfsRangeCheckTest, HashesOnceIfTheChecksumsAreOfAnotherFile) {
  Note(3, Sha256("b"));
  LfsRangeCheck check = Open();
  EXPECT_TRUE(Cover(check, 1, 2));
  EXPECT_TRUE(Cover(check, 2, size_));
  EXPECT_EQ(hashes_, 1);
}

TEST_F(LfsRangeCheckTest, HashesAFileWithoutChecksums) {
  size_ = 3 * kPiece;
  damaged_ = 0;
  LfsRangeCheck check = Open();
  EXPECT_EQ(Cover(check, kPiece, size_).error().code(), Code::kCorruption);
}

}  // namespace
}  // namespace quorate::objects
