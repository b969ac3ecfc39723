#include "archive/format/archive_files.h"

#include <gtest/gtest.h>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::archive {
namespace {

class ArchiveFilesTest : public ::testing::Test {
 protected:
  ArchiveFiles Open(const std::string& key = "") {
    ArchivePlace place{.target = place_.path() + "/archive"};
    if (!key.empty()) {
      place.key_file = place_.path() + "/key";
      EXPECT_TRUE(files_.WriteFile(place.key_file, key + "\n"));
    }
    EXPECT_TRUE(files_.CreateDirectories(place.target));
    return ArchiveFiles::Open(place, files_, "1").value();
  }
  static Status Write(ArchiveFiles& archive, const std::string& name, const std::string& text) {
    return archive.Write(name,
                         [&text](const ArchiveFiles::Append& append) { return append(text); });
  }

  const std::string first_key_ = std::string(64, 'a');
  const std::string second_key_ = std::string(64, 'b');
  env::TemporaryFolder place_;
  env::PosixFileSystem files_;
};

TEST_F(ArchiveFilesTest, AnArchiveBeginsInAnEmptyPlaceOfItsOwn) {
  ArchiveFiles archive = Open();
  EXPECT_EQ(archive.ReadId().value(), "");
  ASSERT_TRUE(archive.WriteId("0123"));
  EXPECT_EQ(archive.ReadId().value(), "0123");

  const std::string marker = archive.address() + "/quorate-archive";
  ASSERT_TRUE(files_.WriteFile(marker, "quorate archive 5 0123\n"));
  EXPECT_EQ(archive.ReadId().error().code(), Code::kInvalidArgument);
  ASSERT_TRUE(files_.RemoveAll(marker));
  ASSERT_TRUE(files_.WriteFile(archive.address() + "/holiday.jpg", ""));
  EXPECT_EQ(archive.ReadId().error().code(), Code::kInvalidArgument);
  const ArchivePlace nowhere{.target = place_.path() + "/none"};
  EXPECT_EQ(ArchiveFiles::Open(nowhere, files_)->ReadId().error().code(), Code::kNotFound);
}

TEST_F(ArchiveFilesTest, OnlyItsOwnKeyOpensAnEncryptedArchive) {
  ArchiveFiles archive = Open(first_key_);
  ASSERT_TRUE(archive.WriteId("0123"));
  ASSERT_TRUE(Write(archive, "a/b", "secret"));
  EXPECT_EQ(archive.ReadId().value(), "0123");
  EXPECT_EQ(archive.Read("a/b").value(), "secret");
  EXPECT_EQ(files_.ReadFile(archive.address() + "/a/b").value().find("secret"), std::string::npos);

  EXPECT_EQ(Open().ReadId().error().code(), Code::kInvalidArgument);
  EXPECT_EQ(Open(second_key_).ReadId().error().code(), Code::kInvalidArgument);
  EXPECT_EQ(Open(second_key_).Read("a/b").error().code(), Code::kCorruption);
}

TEST_F(ArchiveFilesTest, APlainArchiveIsNotContinuedWithAKey) {
  ASSERT_TRUE(Open().WriteId("0123"));
  EXPECT_EQ(Open(first_key_).ReadId().error().code(), Code::kInvalidArgument);
}

TEST_F(ArchiveFilesTest, MistakesInItsNameAreTold) {
  const auto fails = [this](const ArchivePlace& place) {
    return ArchiveFiles::Open(place, files_).error().code() == Code::kInvalidArgument;
  };
  EXPECT_TRUE(fails({.target = "https://example.com/backup"}));
  EXPECT_TRUE(fails({.target = "s3://"}));
  EXPECT_TRUE(fails({.target = "s3://Back_up"}));
  EXPECT_TRUE(fails({.target = "s3://backup", .bucket = {.endpoint = "example.com"}}));
  ASSERT_TRUE(files_.WriteFile(place_.path() + "/short", "0123\n"));
  EXPECT_TRUE(fails({.target = place_.path(), .key_file = place_.path() + "/short"}));
}

}  // namespace
}  // namespace quorate::archive
