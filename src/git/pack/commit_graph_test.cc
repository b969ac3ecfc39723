#include "git/pack/commit_graph.h"

#include <gtest/gtest.h>

#include <deque>
#include <sstream>
#include <string>
#include <vector>

#include "env/posix/file_system.h"
#include "git/pack/chunk_table.h"
#include "git/pack/path_filter.h"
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

// Four commits in a row, with the dates 1 to 4. Only the root changes the file "old".
class GraphSkipTest : public ::testing::Test {
 protected:
  GraphSkipTest() {
    PackBuilder pack;
    const ObjectId old = pack.Blob("old");
    std::vector<ObjectId> parents;
    for (const std::string date : {"1", "2", "3", "4"}) {
      ids_.push_back(pack.Commit(
          {.tree = pack.Tree({{"100644", "new", pack.Blob(date)}, {"100644", "old", old}}),
           .parents = parents,
           .identity = "A <a@example.com> " + date + " +0000"}));
      parents = {ids_.back()};
    }
    GitRepo repo;
    repo.Output({"index-pack", "--stdin"}, pack.Finish());
    repo.Output({"commit-graph", "write", "--changed-paths"});
    file_ = env::PosixFileSystem().ReadFile(repo.objects() + "/info/commit-graph").value();
  }

  ObjectId Skip(std::string_view path, std::uint64_t date_min = 0, std::uint32_t commits_max = 9) {
    CommitGraph graph(ObjectFormat::kSha1);
    EXPECT_TRUE(graph.Add(file_, [this] { return has_failed_; }));
    const auto may_change = [path](const PathFilter& filter) {
      return filter.MayHave(PathKey(path));
    };
    return graph.SkipUnchanged(ids_.back(), may_change, date_min, commits_max);
  }
  void Overwrite(std::string_view chunk, std::size_t at, std::size_t bytes, char with) {
    file_.replace(FindChunk(file_.substr(8), chunk).value().begin + at, bytes, bytes, with);
  }

  std::vector<ObjectId> ids_;
  std::string file_;
  bool has_failed_ = false;
};

TEST_F(GraphSkipTest, StopsAtAChangeARootOrABound) {
  EXPECT_EQ(Skip("new"), ids_[3]);
  EXPECT_EQ(Skip("old"), ids_[0]);
  EXPECT_EQ(Skip("absent"), ids_[0]);
  EXPECT_EQ(Skip("old", /*date_min=*/3), ids_[1]);
  EXPECT_EQ(Skip("old", 0, /*commits_max=*/1), ids_[2]);
}

TEST_F(GraphSkipTest, SkipsNothingInAFileThatItCannotTrust) {
  const std::string intact = file_;
  Overwrite("BDAT", 3, 1, 3);
  EXPECT_EQ(Skip("old"), ids_[3]) << "an unknown version";
  file_ = intact;
  Overwrite("BIDX", 0, 16, 1);
  EXPECT_EQ(Skip("old"), ids_[3]) << "filters beyond the end";
  file_ = intact;
  Overwrite("CDAT", 0, ids_.size() * 36, 0);
  EXPECT_EQ(Skip("absent"), ids_[3]) << "a circle";
  file_ = intact;
  has_failed_ = true;
  EXPECT_EQ(Skip("old"), ids_[3]) << "a page that the disk has not delivered";
}

}  // namespace

}  // namespace quorate::git
