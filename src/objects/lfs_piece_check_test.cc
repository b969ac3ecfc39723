#include "objects/lfs_piece_check.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/block_checksums.h"

namespace quorate::objects {
namespace {

// The file has only zeros, except for the byte at `damaged_`.
class LfsPieceCheckTest : public ::testing::Test {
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
  bool Confirms(LfsPieceCheck& check, std::uint64_t number) {
    const auto read = [this](std::uint64_t offset) -> Result<std::string> {
      ++reads_;
      std::string bytes(std::min(kPiece, size_ - offset), '\0');
      if (damaged_ >= offset && damaged_ - offset < bytes.size()) {
        bytes[damaged_ - offset] = 'x';
      }
      return bytes;
    };
    return check.ReadPiece(number, read)->has_value();
  }
  LfsPieceCheck Open() const { return {Sha256("a"), size_, checksums_}; }

  std::string checksums_;
  std::uint64_t size_ = 0;
  std::uint64_t damaged_ = UINT64_MAX;
  int reads_ = 0;
};

TEST_F(LfsPieceCheckTest, ReadsEachPieceOnce) {
  Note(10);
  LfsPieceCheck check = Open();
  EXPECT_TRUE(Confirms(check, 9));
  EXPECT_TRUE(Confirms(check, 10));
  EXPECT_EQ(reads_, 2);
}

TEST_F(LfsPieceCheckTest, FindsDamageInALargeFile) {
  Note(4000);
  damaged_ = size_ - 1;
  LfsPieceCheck check = Open();
  EXPECT_TRUE(Confirms(check, 77));
  EXPECT_TRUE(Confirms(check, 78));
  EXPECT_EQ(reads_, 6);
  EXPECT_FALSE(Confirms(check, 4000));
}

TEST_F(LfsPieceCheckTest, FindsDamageThatComesAfterTheCheckOfItsSpan) {
  Note(4000);
  LfsPieceCheck check = Open();
  EXPECT_TRUE(Confirms(check, 77));
  damaged_ = 78 * kPiece;
  EXPECT_FALSE(Confirms(check, 78));
}

TEST_F(LfsPieceCheckTest, ConfirmsNothingWithoutTheChecksumsOfThisFile) {
  Note(3, Sha256("b"));
  LfsPieceCheck foreign = Open();
  EXPECT_FALSE(Confirms(foreign, 1));
  checksums_.clear();
  LfsPieceCheck bare = Open();
  EXPECT_FALSE(Confirms(bare, 1));
}

TEST_F(LfsPieceCheckTest, ChecksASmallFileByItsId) {
  size_ = 100;
  LfsPieceCheck check(Sha256(std::string(100, '\0')), size_, "");
  EXPECT_TRUE(Confirms(check, 0));
  damaged_ = 99;
  EXPECT_FALSE(Confirms(check, 0));
}

}  // namespace
}  // namespace quorate::objects
