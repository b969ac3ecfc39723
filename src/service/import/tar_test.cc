#include "service/import/tar.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "env/posix/child.h"
#include "git/command.h"
#include "git/testing/git_repo.h"

namespace quorate::service {
namespace {

// Runs `script` in an empty folder, and lists the tar that it prints.
std::string ListTarOf(const std::string& script) {
  const git::TemporaryDirectory folder;
  env::ChildOptions options = git::MakeCommand({});
  options.argv = {"sh", "-c", script};
  options.directory = folder.path();
  env::PosixChildLauncher launcher;
  const auto child = launcher.Launch(options).value();
  std::string tar;
  for (std::string piece; !(piece = child->ReadStdout(4096).value()).empty();) {
    tar += piece;
  }
  std::string list;
  const Status read = ReadTar(tar, [&list](const TarEntry& entry, std::string_view content) {
    list += entry.name + "=" + entry.link + std::string(content) + " ";
    return Ok();
  });
  return read ? list : read.error().message();
}

TEST(TarTest, NamesKeepTheirBytesInEveryFormat) {
  for (const char* format : {"gnu", "pax", "ustar", "v7"}) {
    for (const char* name : {"plain", "caf\xc3\xa9", "cafe\xcc\x81", "caf\xe9"}) {
      EXPECT_EQ(ListTarOf(fmt::format("printf x >{0}; ln {0} h; ln -s {0} s; tar -cH {1} {0} h s",
                                      name, format)),
                fmt::format("{0}=x h={0} s={0} ", name))
          << format;
    }
  }
}

TEST(TarTest, RefusesContentThatIsLargerThanTheTar) {
  EXPECT_THAT(ListTarOf("truncate -s 1M f; echo >>f; tar -cSH pax f"),
              ::testing::HasSubstr("sparse"));
  EXPECT_THAT(ListTarOf("echo >f; tar -cz f"), ::testing::HasSubstr("compressed"));
}

TEST(TarTest, AHugeFileKeepsItsSizeAndCanBeAbandoned) {
  std::string tar;
  TarWriter writer([&tar](std::string_view bytes) {
    tar += bytes;
    return Ok();
  });
  ASSERT_TRUE(writer.Add({.name = "pack", .size = 9ULL << 30}));
  // Twelve octal digits are GNU's other form for sizes from 8 GiB on.
  EXPECT_THAT(tar.substr(124, 12),
              ::testing::AnyOf(std::string("\x80\0\0\0\0\0\0\x02\x40\0\0\0", 12), "110000000000"));
}

}  // namespace
}  // namespace quorate::service
