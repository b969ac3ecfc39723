#include "query/browse/blame.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/to_utf8.h"
#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

// Reads the blame of the branch "main" in pages of three lines.
Strings BlamedLines(TestRepo& test, const std::string& path,
                    const std::function<std::string(const BlamedLine&)>& describe,
                    std::string_view ignored_ids = "") {
  constexpr std::uint64_t kLimit = 3;
  const BlameRequest request{.commit = test.Branch("main"),
                             .file = *FindEntry(test.repo(), test.TreeOf("main"), path).value(),
                             .ignored_ids = ignored_ids};
  Strings all;
  for (std::uint64_t offset = 0; offset == all.size(); offset += kLimit) {
    const Visit<BlamedLine> add = [&](const BlamedLine& line) {
      all.push_back(describe(line));
      return all.size() == offset + kLimit ? Enough() : Ok();
    };
    EXPECT_TRUE(UntilEnough(PageBlame(test.repo(), request, {{offset}, kLimit}, add)));
  }
  return all;
}

TEST(BlameTest, AllPagesNeedTwoProcesses) {
  std::string before;
  std::string after;
  for (int i = 0; i < 300; ++i) {
    before += fmt::format("\t{}\r\n", i);
    after += i % 7 == 0 ? "@\n\n" : fmt::format("\t{}\r\n", i);
  }
  after += "@ no line end";
  TestRepo test(CommitOfFiles({{"f", before}}) + CommitOfFiles({{"f", after}}));
  const auto describe = [&test](const BlamedLine& line) {
    const bool is_old = line.origin.commit != test.Branch("main");
    EXPECT_EQ(is_old, line.text.starts_with('\t'));
    EXPECT_EQ(is_old, !line.origin.previous);
    EXPECT_TRUE(!is_old || line.text == fmt::format("\t{}\r", line.original_line - 1));
    return std::string(line.text);
  };
  EXPECT_EQ(BlamedLines(test, "f", describe), LinesIn(after));
  EXPECT_EQ(test.processes(), 2);
}

TEST(BlameTest, ACommitOfOtherFilesSharesTheBlameOfItsParent) {
  TestRepo test(CommitOfFiles({{"f", "1\n"}}) + CommitOfFiles({{"f", "1\n2\n"}}) +
                CommitOfFiles({{"other", ""}}));
  Strings counts;
  for (const std::string revision : {"main", "main~", "main~2"}) {
    const ObjectId commit =
        *ObjectId::FromHex(test.repo().format(), test.git().Output({"rev-parse", revision}));
    const ObjectId tree = *test.repo().Peel(commit, ObjectType::kTree).value();
    int lines = 0;
    ASSERT_TRUE(PageBlame(test.repo(), {commit, *FindEntry(test.repo(), tree, "f").value()},
                          {{}, 10}, [&lines](const BlamedLine&) {
                            lines += 1;
                            return Ok();
                          }));
    counts.push_back(fmt::format("{} lines, {} processes", lines, test.processes()));
  }
  EXPECT_EQ(counts,
            (Strings{"2 lines, 1 processes", "2 lines, 1 processes", "1 lines, 2 processes"}));
}

TEST(BlameTest, AnOriginHasThePathsBeforeARename) {
  const std::string kept(60, 'x');
  TestRepo test(CommitOfFiles({{"ä", kept + "\n1\n" + kept + "\n"}}) +
                CommitOfFiles({{"b", kept + "\n2\n" + kept + "\n"}}) + "D ä\n");
  const auto describe = [](const BlamedLine& line) {
    return line.origin.path + (line.origin.previous ? " from " + line.origin.previous_path : "");
  };
  EXPECT_EQ(BlamedLines(test, "b", describe), (Strings{"ä", "b from ä", "ä"}));
}

TEST(BlameTest, PassesOverIgnoredCommits) {
  TestRepo test(CommitOfFiles({{"f", "one = 1\n"}}) + CommitOfFiles({{"f", "  one = 1\n"}}));
  const std::string tip = test.Branch("main").ToHex();
  const auto describe = [](const BlamedLine& line) { return line.origin.commit.ToHex(); };
  EXPECT_EQ(BlamedLines(test, "f", describe), Strings{tip});
  EXPECT_EQ(BlamedLines(test, "f", describe, std::string(tip.size(), 'a') + "\n" + tip + "\n"),
            Strings{test.git().Output({"rev-parse", "main~"})});
}

TEST(BlameTest, TheListToleratesBadLinesAndAppliesToOlderCommits) {
  const std::string id(40, 'a');
  const std::string list =
      "\uFEFF" + id + " # tabs\r\n\r\n# comment\nabc1234\n  " + std::string(40, 'A');
  for (const char* const encoding : {"UTF-8", "UTF-16LE"}) {
    TestRepo test(CommitOfFiles({{"f", ""}}) +
                  CommitOfFiles({{".git-blame-ignore-revs", *Transcode(list, "UTF-8", encoding)}}));
    const ObjectId older = test.repo().ReadLinks(test.Branch("main")).value().parents.front();
    const IgnoredRevisions ignored = ReadIgnoredRevisions(test.repo(), older).value().value();
    EXPECT_EQ(ignored.commit, test.Branch("main"));
    EXPECT_EQ(LinesIn(ignored.ids), (Strings{id, id}));
    EXPECT_EQ(ignored.bad_lines, std::vector<std::uint64_t>{4});
  }
}

}  // namespace
}  // namespace quorate::query
