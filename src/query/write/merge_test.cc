#include "query/write/merge.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

TEST(MergeTest, GivesTheTreesAndConflictsOfGit) {
  std::array<int, 2> by_way{};  // In process, and by Git.
  ForEachHistory([&by_way](RandomHistory& history) {
    for (int round = 0; round < 12; ++round) {
      const ObjectId ours = history.test().Branch(history.AnyBranch());
      const ObjectId theirs = history.test().Branch(history.AnyBranch());
      const int processes = history.test().processes();
      const Merged merged = MergeCommits(history.repo(), ours, theirs).value();
      by_way.at(history.test().processes() == processes ? 0 : 1) += 1;
      std::string found = merged.tree.ToHex() + '\0';
      for (const std::string& path : merged.ConflictingPaths()) {
        found += path + '\0';
      }
      const git::GitOutcome expected =
          history.test().git().Run({"merge-tree", "-z", "--name-only", "--no-messages",
                                    "--allow-unrelated-histories", ours.ToHex(), theirs.ToHex()});
      ASSERT_EQ(found, expected.out);
      ASSERT_EQ(merged.is_clean, expected.status == 0);
    }
  });
  EXPECT_GT(by_way[0], 0);
  EXPECT_GT(by_way[1], 0);
}

// Three commits that have one empty file for each of the paths. A path that ends with "*" has other content.
std::string Sides(const Strings& base, const Strings& ours, const Strings& theirs) {
  std::string stream;
  for (const auto& [branch, paths] :
       {std::pair("main", base), {"ours", ours}, {"theirs", theirs}}) {
    stream += std::string("commit refs/heads/") + branch + "\ncommitter A <a@b> 1 +0000\ndata 0\n" +
              (stream.empty() ? "" : "from refs/heads/main\ndeleteall\n");
    for (const std::string& path : paths) {
      const std::string name = path.substr(0, path.find('*'));
      stream +=
          "M 644 inline " + name + "\ndata <<END\n" + path.substr(path.rfind('/') + 1) + "\nEND\n";
    }
  }
  return stream;
}

TEST(MergeTest, RefusesTreesWithBillionsOfChangedPaths) {
  TestRepo test(CommitOfFiles({{"a", ""}}));
  const auto bomb = [&test](const Strings& files) {
    const auto tree_of = [&test](const Strings& names, const std::string& mode,
                                 const ObjectId& id) {
      std::string text;
      for (const std::string& name : names) {
        text.append(mode).append(name).append(200, 'x').append(1, '\0').append(id.raw());
      }
      return test.repo().objects().Write(ObjectType::kTree, text).value();
    };
    ObjectId tree = tree_of(files, "100644 ", test.repo().empty_blob());
    for (int depth = 0; depth < 16; ++depth) {
      tree = tree_of({"a", "b", "c", "d"}, "40000 ", tree);
    }
    return tree;
  };
  EXPECT_EQ(
      ApplyChange(test.repo(), bomb({"a", "b"}), bomb({"a"}), bomb({"a", "c"})).error().code(),
      Code::kResourceExhausted);
}

TEST(MergeTest, NeedsGitOnlyIfBothSidesHaveChangedAPath) {
  struct Case {
    Strings base, ours, theirs;
    bool is_plain;
  };
  for (const Case& given : std::vector<Case>{
           {{"d/a", "d/b"}, {"d/a*", "d/b"}, {"d/a", "d/b*"}, true},
           {{"d/a", "d/b", "c"}, {"d/b", "c"}, {"d/a", "c"}, true},  // The folder goes.
           {{"d/a", "d/b"}, {"d/b"}, {"d/a", "d/c"}, true},          // It is replaced file by file.
           {{"c"}, {"c", "d/a"}, {"c", "d/b", "d.txt", "d0"}, true},  // It is new on both sides.
           {{"a", "c"}, {"a", "c*"}, {"a/b", "c"}, true},             // A file becomes a folder.
           {{"d/a", "c"},
            {"e/a", "c"},
            {"d/a", "d/b", "c"},
            false},  // A file is new in a renamed folder.
           {{"d/a", "d/b"}, {"e/a", "d/b"}, {"f/a", "d/b"}, false},  // Two renames.
           {{"c"}, {"c", "a"}, {"c", "a/b"}, false},                 // A file meets a folder.
           {{"a"}, {"a*"}, {}, false},
       }) {
    TestRepo test(Sides(given.base, given.ours, given.theirs));
    SCOPED_TRACE(testing::PrintToString(given.theirs));
    const Merged merged =
        MergeCommits(test.repo(), test.Branch("ours"), test.Branch("theirs")).value();
    EXPECT_EQ(test.processes() == 0, given.is_plain);
    EXPECT_EQ(
        merged.tree.ToHex(),
        LinesIn(test.git()
                    .Run({"merge-tree", test.Branch("ours").ToHex(), test.Branch("theirs").ToHex()})
                    .out)
            .front());
    const Merged applied =
        ApplyChange(test.repo(), test.TreeOf("ours"), test.TreeOf("main"), test.TreeOf("theirs"))
            .value();
    EXPECT_EQ(applied.is_clean, merged.is_clean);
    EXPECT_TRUE(!merged.is_clean || applied.tree == merged.tree);
  }
}

}  // namespace

}  // namespace quorate::query
