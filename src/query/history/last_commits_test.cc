#include "query/history/last_commits.h"

#include <gtest/gtest.h>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

void CompareLastCommits(RandomHistory& history, const std::string& branch,
                        const std::string& folder) {
  Repo& repo = history.repo();
  const std::optional<Entry> tree = FindEntry(repo, history.test().TreeOf(branch), folder).value();
  if (!tree || !tree->is_folder()) {
    return;
  }
  const std::vector<Entry> entries = ListFolder(repo, tree->id, folder).value();
  const std::vector<ObjectId> found =
      FindLastCommits(repo, history.test().Branch(branch), entries).value();
  ASSERT_EQ(found.size(), entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    ASSERT_EQ(Strings{found[i].ToHex()},
              history.Git({"rev-list", "-1", branch, "--", entries[i].path}))
        << branch << ":" << entries[i].path;
  }
}

TEST(LastCommitsTest, EachIsTheFirstInTheLogOfItsPath) {
  ForEachHistory([](RandomHistory& history) {
    for (const std::string& branch : {std::string("main"), history.AnyBranch()}) {
      CompareLastCommits(history, branch, "");
      CompareLastCommits(history, branch, "dir");
    }
  });
}

}  // namespace
}  // namespace quorate::query
