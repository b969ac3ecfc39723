#include "query/files/patch.h"

#include <gtest/gtest.h>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

std::string WithoutFileHeaders(const Strings& lines) {
  std::string text;
  bool in_header = false;
  for (const std::string& line : lines) {
    in_header = line.starts_with("diff --git ") ||
                (in_header && !line.starts_with("@@") && !line.starts_with("Binary files "));
    text += in_header ? "" : line + "\n";
  }
  return text;
}

std::string PatchesBetween(TestRepo& test, const std::string& before, const std::string& after,
                           const PatchOptions& options) {
  Attributes attributes = Attributes::OfHead(test.repo()).value();
  const std::vector<Change> changes =
      FindChanges(test.repo(), test.TreeOf(before), test.TreeOf(after), {}).value();
  std::string text;
  for (const Change& change : changes) {
    for (const Change& part : SplitTypeChange(change)) {
      const Patch patch = MakePatch(test.repo(), attributes, part, options).value();
      const Strings lines = LinesIn(patch.text);
      const auto count = [&lines](char mark) {
        return static_cast<std::uint64_t>(std::ranges::count_if(
            lines, [mark](const std::string& line) { return line.starts_with(mark); }));
      };
      EXPECT_EQ(patch.added, count('+'));
      EXPECT_EQ(patch.removed, count('-'));
      text += patch.text;
    }
  }
  return text;
}

void ComparePatches(const PatchOptions& options, const std::string& flag, int rounds) {
  ForEachHistory([&](RandomHistory& history) {
    for (int round = 0; round < rounds; ++round) {
      const std::string before = history.AnyBranch();
      const std::string after = history.AnyBranch();
      ASSERT_EQ(PatchesBetween(history.test(), before, after, options),
                WithoutFileHeaders(history.Git({"diff", "--no-renames", flag, before, after})))
          << before << " " << after;
    }
    EXPECT_TRUE(options.words || history.test().processes() == 0);
  });
}

TEST(PatchTest, HasTheHunksOfGit) {
  ComparePatches({}, "--patch", 12);
}

TEST(PatchTest, IgnoresWhitespaceLikeGit) {
  ComparePatches({.whitespace = PatchOptions::Whitespace::kIgnored}, "-w", 4);
  ComparePatches({.whitespace = PatchOptions::Whitespace::kAmountIgnored}, "-b", 4);
}

TEST(PatchTest, HasTheWordsOfGit) {
  ComparePatches({.words = true}, "--word-diff=porcelain", 3);
}

TEST(PatchTest, TheAttributesOfHeadDecideWhatIsBinary) {
  TestRepo test(CommitOfFiles({{".gitattributes", "a -diff\nb diff\n"},
                               {"a", "text\n"},
                               {"b", std::string("\0\n", 2)}}) +
                "commit refs/heads/next\ncommitter C <c@example.com> 2 +0000\ndata 0\n"
                "from refs/heads/main\nD a\nD b\n");
  EXPECT_EQ(PatchesBetween(test, "main", "next", {}),
            "Binary files a/a and /dev/null differ\n@@ -1 +0,0 @@\n-" + std::string("\0\n", 2));
}

}  // namespace
}  // namespace quorate::query
