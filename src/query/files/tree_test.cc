#include "query/files/tree.h"

#include <gtest/gtest.h>

#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

TEST(TreeTest, CleansPaths) {
  for (const auto& [path, clean] :
       std::initializer_list<std::pair<const char*, const char*>>{{"", ""},
                                                                  {".", ""},
                                                                  {"a/..", ""},
                                                                  {"a//b/", "a/b"},
                                                                  {"./a/./b", "a/b"},
                                                                  {"a/b/../c", "a/c"},
                                                                  {"...", "..."},
                                                                  {"..a/b..", "..a/b.."}}) {
    EXPECT_EQ(CleanPath(path), clean) << path;
  }
  for (const char* const path : {"/", "/a", "..", "../a", "a/../..", "a/../../a", "./.."}) {
    EXPECT_EQ(CleanPath(path), std::nullopt) << path;
  }
}

TEST(TreeTest, WalksAndFindsTheEntriesOfGit) {
  RandomHistory history(2);
  const ObjectId tree = history.test().TreeOf("main");
  Strings paths;
  ASSERT_TRUE(WalkTree(history.repo(), tree, "", [&](const Entry& entry) -> Result<bool> {
    paths.push_back(QuotedPath(entry.path));
    EXPECT_EQ(FindEntry(history.repo(), tree, entry.path).value().value().id, entry.id);
    return true;
  }));
  EXPECT_EQ(paths, history.Git({"ls-tree", "-r", "-t", "--name-only", "main"}));
}

}  // namespace
}  // namespace quorate::query
