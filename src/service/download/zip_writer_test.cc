#include "service/download/zip_writer.h"

#include <archive.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>

namespace quorate::service {
namespace {

// By the central directory.
int CountZipMembers(std::string_view zip) {
  const std::unique_ptr<::archive, int (*)(::archive*)> reader(archive_read_new(),
                                                               archive_read_free);
  archive_read_support_format_zip_seekable(reader.get());
  EXPECT_EQ(archive_read_open_memory(reader.get(), zip.data(), zip.size()), ARCHIVE_OK);
  int count = 0;
  for (archive_entry* entry = nullptr;
       archive_read_next_header(reader.get(), &entry) == ARCHIVE_OK;) {
    ++count;
  }
  return count;
}

TEST(ZipWriterTest, ManyMembersGetTheTrailerOfZip64) {
  constexpr int kMembers = 65'536;
  std::string zip;
  const std::unique_ptr<MemberSink> writer = NewZipWriter("", [&zip](std::string_view bytes) {
    zip += bytes;
    return Ok();
  });
  for (int i = 0; i < kMembers; ++i) {
    ASSERT_TRUE(writer->Add({.path = std::to_string(i)}));
  }
  ASSERT_TRUE(writer->Finish());
  EXPECT_EQ(CountZipMembers(zip), kMembers);
  EXPECT_EQ(zip.substr(zip.rfind("PK\6\6") + 32, 8), std::string("\0\0\1\0\0\0\0\0", 8));
}

TEST(ZipWriterTest, RefusesAPathThatItsHeaderCannotHold) {
  const std::unique_ptr<MemberSink> writer =
      NewZipWriter("", [](std::string_view) { return Ok(); });
  EXPECT_TRUE(writer->Add({.path = std::string(65'535, 'x')}));
  EXPECT_FALSE(writer->Add({.path = std::string(65'536, 'x')}));
}

}  // namespace
}  // namespace quorate::service
