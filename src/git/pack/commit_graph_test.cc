#include "git/pack/commit_graph.h"

#include <gtest/gtest.h>

#include <deque>
#include <sstream>
#include <string>
#include <vector>

#include "env/posix/file_system.h"
#include "git/testing/git_repo.h"
#include "git/testing/pack_builder.h"

namespace quorate::git {
namespace {

// Commit number i has up to i % 5 parents. Each batch of ten becomes a file of the chain.
void ExpectChainIsRead(ObjectFormat format) {
  GitRepo repo(format);
  std::vector<ObjectId> ids;
  std::vector<CommitLinks> expected;
  for (int batch = 0; batch < 3; ++batch) {
    PackBuilder pack(format);
    std::string tips;
    for (int i = 0; i < 10; ++i) {
      CommitLinks commit{
          .tree = pack.Tree({{"100644", "f", pack.Blob(std::to_string(ids.size()))}}),
          .date = 5'000'000'000 + ids.size()};
      for (std::size_t back = 1; back <= ids.size() % 5 && 2 * back <= ids.size(); ++back) {
        commit.parents.push_back(ids[ids.size() - 2 * back]);
      }
      ids.push_back(
          pack.Commit({.tree = commit.tree,
                       .parents = commit.parents,
                       .identity = "A <a@example.com> " + std::to_string(commit.date) + " +0000"}));
      expected.push_back(commit);
      tips += ids.back().ToHex() + "\n";
    }
    repo.Output({"index-pack", "--stdin"}, pack.Finish());
    repo.Output({"commit-graph", "write", "--stdin-commits", "--split=no-merge"}, tips);
  }
  env::PosixFileSystem disk;
  const std::string folder = repo.objects() + "/info/commit-graphs/";
  std::istringstream chain(disk.ReadFile(folder + "commit-graph-chain").value());
  std::deque<std::string> files;
  CommitGraph graph(format);
  for (std::string hash; chain >> hash;) {
    ASSERT_TRUE(
        graph.Add(files.emplace_back(disk.ReadFile(folder + "graph-" + hash + ".graph").value())));
  }

  ASSERT_EQ(files.size(), 3U);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const CommitLinks found = graph.Find(ids[i]).value();
    EXPECT_EQ(found.tree, expected[i].tree);
    EXPECT_EQ(found.parents, expected[i].parents);
    EXPECT_EQ(found.date, expected[i].date);
  }
  EXPECT_FALSE(graph.Find(expected[0].tree));
  EXPECT_FALSE(CommitGraph(format).Add(files[1]));
  EXPECT_FALSE(CommitGraph(format).Add(files[0].substr(0, 1200)));
}

TEST(CommitGraphFileTest, ReadsTheChainsThatGitWrites) {
  ExpectChainIsRead(ObjectFormat::kSha1);
  ExpectChainIsRead(ObjectFormat::kSha256);
}

}  // namespace

}  // namespace quorate::git
