#include "offload/bucket_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <tuple>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::offload {
namespace {

class BucketFilesTest : public ::testing::TestWithParam<std::tuple<bool, std::size_t>> {
 protected:
  BucketFiles Open() {
    archive::ArchivePlace place{.target = folder_.path()};
    if (std::get<bool>(GetParam())) {
      place.key_file = folder_.path() + "/key";
      EXPECT_TRUE(disk_.WriteFile(place.key_file, std::string(64, '7')));
    }
    return BucketFiles::Open(place, disk_).value();
  }
  static std::string MakeBytes() {
    std::string bytes;
    for (int i = 0; bytes.size() < std::get<std::size_t>(GetParam()); ++i) {
      bytes += std::to_string(i) + std::string(1000, 'x');
    }
    return bytes.substr(0, std::get<std::size_t>(GetParam()));
  }
  Status Write(const std::string& bytes) {
    return files_.Write(file_, [&bytes](const Append& append) -> Status {
      QUORATE_TRY(append(std::string_view(bytes).substr(0, 1)));
      return append(std::string_view(bytes).substr(1));
    });
  }
  Result<std::string> Read() const {
    std::string all;
    QUORATE_TRY(files_.Read(files_.CopyOf(file_),
                            [&all](std::string_view piece) { return all += piece, Ok(); }));
    return all;
  }

  const env::TemporaryFolder folder_;
  env::PosixFileSystem disk_;
  BucketFiles files_ = Open();
  const std::string bytes_ = MakeBytes();
  const txn::LfsFile file_{.id = Sha256(bytes_), .size = bytes_.size(), .copy = 1};
  const std::string path_ = folder_.path() + "/" + files_.CopyOf(file_).path();
};

TEST_P(BucketFilesTest, ReadsACopyWholeAndInBlocks) {
  ASSERT_TRUE(Write(bytes_));
  EXPECT_EQ(std::filesystem::file_size(path_), files_.StoredSize(bytes_.size()));
  EXPECT_EQ(path_.contains(file_.id.ToHex()), !std::get<bool>(GetParam()));
  EXPECT_TRUE(Read().value() == bytes_);
  for (std::size_t at = 0; at < bytes_.size(); at += kBlockBytes) {
    EXPECT_TRUE(files_.ReadBlock(file_, at / kBlockBytes).value() ==
                bytes_.substr(at, kBlockBytes));
  }
}

TEST_P(BucketFilesTest, NoticesDamageAndReplacesItOnlyByTheRightBytes) {
  EXPECT_EQ(Read().error().code(), Code::kCorruption);
  ASSERT_TRUE(Write(bytes_));
  EXPECT_EQ(Write(bytes_ + "more").error().code(), Code::kCorruption);
  EXPECT_TRUE(Read());
  ASSERT_TRUE(disk_.WriteAt(path_, std::filesystem::file_size(path_), "more"));
  EXPECT_EQ(Read().error().code(), Code::kCorruption);
  std::filesystem::resize_file(path_, files_.StoredSize(bytes_.size()) - 1);
  EXPECT_EQ(Read().error().code(), Code::kCorruption);
  EXPECT_EQ(files_.ReadBlock(file_, (bytes_.size() - 1) / kBlockBytes).error().code(),
            Code::kCorruption);
  ASSERT_TRUE(Write(bytes_));
  EXPECT_TRUE(Read());
}

TEST_P(BucketFilesTest, RefusesOnlyTheBlockWithAChangedByte) {
  ASSERT_TRUE(Write(bytes_));
  txn::LfsFile file = file_;
  file.checksums =
      files_.Verify(files_.CopyOf(file), [](std::string_view) { return Ok(); }).value();
  std::string stored = disk_.ReadFile(path_).value();
  ++stored.back();
  ASSERT_TRUE(disk_.WriteFile(path_, stored));
  const std::uint64_t last = (bytes_.size() - 1) / kBlockBytes;
  for (std::uint64_t block = 0; block <= last; ++block) {
    EXPECT_EQ(static_cast<bool>(files_.ReadBlock(file, block)), block != last);
  }
}

INSTANTIATE_TEST_SUITE_P(Sizes, BucketFilesTest,
                         ::testing::Combine(::testing::Bool(),
                                            ::testing::Values(std::size_t{1}, kBlockBytes,
                                                              2 * kBlockBytes + 1)));

}  // namespace
}  // namespace quorate::offload
