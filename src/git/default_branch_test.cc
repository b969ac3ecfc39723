#include "git/default_branch.h"

#include <gtest/gtest.h>

namespace quorate::git {
namespace {

TEST(DefaultBranchTest, TheUsualNamesComeFirst) {
  EXPECT_EQ(ChooseDefaultBranch({"refs/heads/a", "refs/heads/master", "refs/heads/main"}),
            "refs/heads/main");
  EXPECT_EQ(ChooseDefaultBranch({"refs/heads/a", "refs/heads/master"}), "refs/heads/master");
}

TEST(DefaultBranchTest, ElseItIsTheFirstBranch) {
  EXPECT_EQ(ChooseDefaultBranch({"refs/tags/main", "refs/heads/b", "refs/heads/a"}),
            "refs/heads/b");
  EXPECT_EQ(ChooseDefaultBranch({"refs/tags/v1", "refs/notes/main"}), std::nullopt);
  EXPECT_EQ(ChooseDefaultBranch({}), std::nullopt);
}

}  // namespace
}  // namespace quorate::git
