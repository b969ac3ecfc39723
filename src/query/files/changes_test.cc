#include "query/files/changes.h"

#include <fmt/format.h>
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

void ExpectChangesOfGit(TestRepo& test, const std::string& before, const std::string& after,
                        const ChangeOptions& options) {
  const std::string renames =
      options.rename_score == 0 ? "--no-renames" : fmt::format("-M{}%", options.rename_score);
  const Strings arguments = options.paths.Around({"diff-tree", "-r", renames, before, after});
  Strings expected = LinesIn(test.git().Run(arguments).out);
  for (std::string& line : expected) {
    const std::size_t score = line.rfind(' ', line.find('\t')) + 2;
    line.erase(score, line.find('\t') - score);
  }
  const ChangeList changes =
      FindChanges(test.repo(), test.TreeOf(before), test.TreeOf(after), options).value();
  Strings found;
  for (const Change& change : changes) {
    found.push_back(RawLineOf(change));
  }
  EXPECT_EQ(found, expected) << ::testing::PrintToString(arguments);
}

TEST(ChangesTest, FindsTheChangesAndRenamesOfGit) {
  ForEachHistory([](RandomHistory& history) {
    for (int round = 0; round < 30; ++round) {
      const std::size_t number = 1 + history.Below(RandomHistory::kCommits - 1);
      ChangeOptions options{.rename_score = round % 3 == 0 ? 0 : kRenameScore};
      if (round % 2 == 0) {
        options.paths.patterns = {history.AnyPathspec(), history.AnyPathspec()};
      }
      ExpectChangesOfGit(history.test(), "c" + std::to_string(number - 1),
                         "c" + std::to_string(number), options);
    }
  });
}

// Few different lines and names make many candidates, and many equal scores.
std::string CommitOfSimilarFiles(RandomHistory& random, const std::string& branch) {
  std::string stream =
      "commit refs/heads/" + branch + "\ncommitter C <c@example.com> 2 +0000\ndata 0\n";
  for (int i = 0; i < 80; ++i) {
    std::string content;
    for (std::size_t lines = random.Below(9); lines > 0; --lines) {
      content += random.AnyOf({"a\n", "b\n", "b\r\n", "word\n", "other\n", "\xff\xfe", "no end",
                               std::string(70, 'x') + "\n", std::string("\0\n", 2)});
    }
    stream += fmt::format("M {} inline {}/{}/{}\n{}",
                          random.AnyOf({"100644", "100644", "100644", "100755", "120000"}), branch,
                          random.Below(3), random.Below(100), DataCommand(content));
  }
  return stream;
}

TEST(ChangesTest, ChoosesAmongSimilarFilesLikeGitWithoutAProcess) {
  ForEachHistory([](RandomHistory& random) {
    const std::string old = CommitOfSimilarFiles(random, "old");
    TestRepo test(old + CommitOfSimilarFiles(random, "main"));
    for (const int percent : {5, 30, 50, 90, 100}) {
      ExpectChangesOfGit(test, "old", "main", {.rename_score = percent});
      ExpectChangesOfGit(test, "main", "old", {.rename_score = percent});
    }
    EXPECT_EQ(test.processes(), 0);
  });
}

TEST(ChangesTest, AProcessComparesLargeFiles) {
  const std::string content(9 << 20, 'x');
  TestRepo test(
      CommitOfFiles({{"old", content}}) +
      "commit refs/heads/next\ncommitter C <c@example.com> 2 +0000\ndata 0\nM 100644 inline new\n" +
      DataCommand(content + "\n"));
  ExpectChangesOfGit(test, "main", "next", {.rename_score = kRenameScore});
  EXPECT_EQ(test.processes(), 1);
}

TEST(ChangesTest, APathWithASlashCoversASubmoduleButNoFile) {
  TestRepo test(CommitOfFiles({{"a", "text\n"}}) +
                "commit refs/heads/next\ncommitter C <c@example.com> 2 +0000\ndata 0\nM 160000 " +
                std::string(40, '1') + " a\n");
  for (const auto& [before, after] : {std::pair("main", "next"), std::pair("next", "main")}) {
    const ChangeList changes = FindChanges(test.repo(), test.TreeOf(before), test.TreeOf(after),
                                           {.paths = {.patterns = {"a/"}}})
                                   .value();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(RawLineOf(changes[0]), test.git().Output({"diff-tree", before, after, "--", "a/"}));
  }
}

}  // namespace
}  // namespace quorate::query
