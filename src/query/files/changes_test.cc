#include "query/files/changes.h"

#include <gtest/gtest.h>

#include <sstream>

#include "query/files/tree.h"
#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

// As `git diff-tree` shows it, without the score of a rename.
std::string RawLineOf(const Change& change) {
  std::ostringstream line;
  line.fill('0');
  line << ':' << std::oct;
  for (const std::uint32_t mode : {change.before.mode, change.after.mode}) {
    line.width(6);
    line << mode << ' ';
  }
  line << change.before.id.ToHex() << ' ' << change.after.id.ToHex() << ' '
       << static_cast<char>(change.kind) << '\t' << QuotedPath(change.before.path);
  if (change.kind == Change::Kind::kRenamed) {
    line << '\t' << QuotedPath(change.after.path);
  }
  return line.str();
}

TEST(ChangesTest, FindsTheChangesAndRenamesOfGit) {
  ForEachHistory([](RandomHistory& history) {
    for (int round = 0; round < 30; ++round) {
      const std::size_t number = 1 + history.Below(RandomHistory::kCommits - 1);
      const std::string after = "c" + std::to_string(number);
      const std::string before = "c" + std::to_string(number - 1);
      ChangeOptions options{.rename_score = round % 3 == 0 ? 0 : kRenameScore};
      if (round % 2 == 0) {
        options.paths.patterns = {history.AnyPathspec(), history.AnyPathspec()};
      }
      const Strings arguments = options.paths.Around(
          {"diff-tree", "-r", options.rename_score == 0 ? "--no-renames" : "-M", before, after});
      Strings expected = history.Git(arguments);
      for (std::string& line : expected) {
        const std::size_t score = line.rfind(' ', line.find('\t')) + 2;
        line.erase(score, line.find('\t') - score);
      }
      const std::vector<Change> changes = FindChanges(history.repo(), history.test().TreeOf(before),
                                                      history.test().TreeOf(after), options)
                                              .value();
      Strings found;
      for (const Change& change : changes) {
        found.push_back(RawLineOf(change));
      }
      ASSERT_EQ(found, expected) << ::testing::PrintToString(arguments);
    }
  });
}

TEST(ChangesTest, APathWithASlashCoversASubmoduleButNoFile) {
  TestRepo test(CommitOfFiles({{"a", "text\n"}}) +
                "commit refs/heads/next\ncommitter C <c@example.com> 2 +0000\ndata 0\nM 160000 " +
                std::string(40, '1') + " a\n");
  for (const auto& [before, after] : {std::pair("main", "next"), std::pair("next", "main")}) {
    const std::vector<Change> changes =
        FindChanges(test.repo(), test.TreeOf(before), test.TreeOf(after),
                    {.paths = {.patterns = {"a/"}}})
            .value();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(RawLineOf(changes[0]), test.git().Output({"diff-tree", before, after, "--", "a/"}));
  }
}

TEST(ChangesTest, AnExactRenameNeedsNoProcess) {
  TestRepo test(CommitOfFiles({{"old", "text\n"}, {"other", "more\n"}}) +
                "commit refs/heads/next\ncommitter C <c@example.com> 2 +0000\ndata 0\n"
                "from refs/heads/main\nR old dir/new\n");
  const std::vector<Change> changes =
      FindChanges(test.repo(), test.TreeOf("main"), test.TreeOf("next"), {.rename_score = 50})
          .value();
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_TRUE(RawLineOf(changes[0]).ends_with(" R\told\tdir/new"));
  EXPECT_EQ(test.processes(), 0);
}

}  // namespace
}  // namespace quorate::query
