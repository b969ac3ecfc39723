#include "env/posix/mapped_file.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::env {
namespace {

class MappedFileTest : public testing::Test {
 protected:
  std::unique_ptr<MappedFile> Map(const std::string& content) {
    EXPECT_TRUE(files_.WriteFile(path_, content));
    return MappedFile::Open(path_).value();
  }

  TemporaryFolder folder_;
  const std::string path_ = folder_.path() + "/file";
  PosixFileSystem files_;
};

TEST_F(MappedFileTest, TheBytesOutliveTheName) {
  EXPECT_EQ(MappedFile::Open(path_).error().code(), Code::kNotFound);
  for (const std::size_t size : {0U, 100U, 100'000U}) {
    const std::string content(size, 'a');
    const std::unique_ptr<MappedFile> file = Map(content);
    EXPECT_TRUE(file->IsCurrent());

    ASSERT_TRUE(files_.WriteFile(path_, "other"));

    EXPECT_EQ(file->bytes(), content);
    EXPECT_FALSE(file->IsCurrent());
  }
}

TEST_F(MappedFileTest, AnUnreadablePageDoesNotEndTheProcess) {
  const std::unique_ptr<MappedFile> file = Map(std::string(300'000, 'a'));
  std::filesystem::resize_file(path_, 10);
  EXPECT_EQ(file->bytes().front(), 'a');
  EXPECT_FALSE(file->failed());

  EXPECT_EQ(file->bytes().back(), '\0');
  EXPECT_TRUE(file->failed());
}

}  // namespace

}  // namespace quorate::env
