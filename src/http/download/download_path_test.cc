#include "http/download/download_path.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>

namespace quorate::http {
namespace {

std::string DownloadPartsOf(std::string_view path) {
  const std::optional<DownloadPath> parts = ParseDownloadPath(path);
  return parts ? fmt::format("{} {} {}", parts->repository, parts->revision, parts->rest) : "none";
}

TEST(DownloadPathTest, TheSuffixEndsAnyName) {
  EXPECT_EQ(DownloadPartsOf("/a/raw/b.git/raw/main/x/y"), "a/raw/b main x/y");
  EXPECT_EQ(DownloadPartsOf("/a.git/raw/main/b.git/raw/x/y"), "a main b.git/raw/x/y");
  EXPECT_EQ(DownloadPartsOf("/a.git/archive/archive/v1.tar"), "a archive/v1 tar");
}

TEST(DownloadPathTest, OtherwiseTwoComponentsWinAndThenTheFewest) {
  EXPECT_EQ(DownloadPartsOf("/team/archive/archive/v1.2.tar.gz"), "team/archive v1.2 tar.gz");
  EXPECT_EQ(DownloadPartsOf("/team/raw/raw/main/x"), "team/raw main x");
  EXPECT_EQ(DownloadPartsOf("/a/b/archive/archive/v1.zip"), "a/b archive/v1 zip");
  EXPECT_EQ(DownloadPartsOf("/a/raw/main/raw/x/y"), "a main raw/x/y");
  EXPECT_EQ(DownloadPartsOf("/a/b/c/raw/x%2Fy/d.git/HEAD"), "a/b/c x%2Fy d.git/HEAD");
  EXPECT_EQ(DownloadPartsOf("/raw/archive/v1.tgz"), "raw v1 tgz");
}

TEST(DownloadPathTest, ANameMayHaveAFolderCalledArchive) {
  EXPECT_EQ(DownloadPartsOf("/a/archive/b/archive/v1.zip"), "a/archive/b v1 zip");
  EXPECT_EQ(DownloadPartsOf("/a/b/archive/c/raw/main/x.zip"), "a/b/archive/c main x.zip");
  EXPECT_EQ(DownloadPartsOf("/a.git/archive/b/archive/v1.zip"), "a b/archive/v1 zip");
}

TEST(DownloadPathTest, EveryPartIsNeeded) {
  for (const char* path : {"", "/", "/a", "/raw/main/x", "//raw/main/x", "/.git/raw/main/x",
                           "/a/raw/main", "/a/raw/main/", "/a/raw//x", "/a/archive/.zip",
                           "/a/archive/zip", "/a/archive/v1.rar", "/a.git/b/raw/main/x"}) {
    EXPECT_EQ(DownloadPartsOf(path), "none") << path;
  }
}

}  // namespace
}  // namespace quorate::http
