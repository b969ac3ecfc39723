#include "query/browse/readme.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

// "A>B" is a symbolic link.
std::string ReadmeAmong(const Strings& files) {
  std::string stream = "commit refs/heads/main\ncommitter A <a@example.org> 1 +0000\ndata 0\n";
  for (std::string_view target : files) {
    const std::string_view path = TakeLine(target, '>');
    stream += fmt::format("M {} inline {}\ndata {}\n{}\n", target.empty() ? "100644" : "120000",
                          path, target.size(), target);
  }
  TestRepo test(stream);
  const ObjectId top = test.TreeOf("main");
  return FindReadme(test.repo(), top, {"", git::kDirectoryMode, top})
      .value()
      .value_or(Entry())
      .path;
}

TEST(ReadmeTest, PrefersMarkdownToTextAndTextToTranslations) {
  EXPECT_EQ(ReadmeAmong({"README", "README.de.md", "ReadMe.MD"}), "ReadMe.MD");
  EXPECT_EQ(ReadmeAmong({"README.de.md", "readme.txt", "docs/README.md"}), "readme.txt");
  EXPECT_EQ(ReadmeAmong({"readme.cc", "README/x", "docs/README.md"}), "docs/README.md");
}

TEST(ReadmeTest, FollowsLinksAsACheckoutDoes) {
  EXPECT_EQ(ReadmeAmong({"README.md>./l/../m", "l>a/b", "a/b/c.md", "a/m>b/c.md"}), "a/b/c.md");
  EXPECT_EQ(ReadmeAmong({"README.md>README.md", "README>../a", "Readme>/a", "readme>b", "a"}), "");
}

}  // namespace
}  // namespace quorate::query
