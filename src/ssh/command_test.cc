#include "ssh/command.h"

#include <gtest/gtest.h>

namespace quorate::ssh {
namespace {

using Words = std::vector<std::string>;

TEST(CommandTest, IsSplitAsGitQuotesIt) {
  EXPECT_EQ(SplitCommand("git-upload-pack '/group/project.git'").value(),
            (Words{"git-upload-pack", "/group/project.git"}));
  EXPECT_EQ(SplitCommand(R"(git-receive-pack 'it'\''s')").value(),
            (Words{"git-receive-pack", "it's"}));
  EXPECT_EQ(SplitCommand(R"(git-receive-pack 'a'\!'b c')").value(),
            (Words{"git-receive-pack", "a!b c"}));
  EXPECT_EQ(SplitCommand(R"(x "a b" '' c\ d)").value(), (Words{"x", "a b", "", "c d"}));
  EXPECT_EQ(SplitCommand("  ").value(), Words());
  EXPECT_FALSE(SplitCommand("git-upload-pack 'open"));
}

TEST(CommandTest, NothingIsExpanded) {
  EXPECT_EQ(SplitCommand("git-upload-pack $(id);x").value(), (Words{"git-upload-pack", "$(id);x"}));
}

TEST(CommandTest, RepositoriesHaveManyUrls) {
  for (const char* path : {"/a/b.git", "a/b", "/a/b/", "a/b.git/", "a/b.git"}) {
    EXPECT_EQ(RepositoryIn(path), "a/b") << path;
  }
}

TEST(CommandTest, ThePathOfLfsIsTakenAsTheClientSendsIt) {
  for (const std::string path : {"team/art.git", "rock'n'roll.git", "ann's", "a  b.git", "'a' b"}) {
    const LfsCommand command = ParseLfsArguments(" " + path + " upload").value();
    EXPECT_EQ(command.path, path);
    EXPECT_EQ(command.operation, "upload");
  }
  EXPECT_EQ(ParseLfsArguments(R"( 'it'\''s mine' 'download' )").value().path, "it's mine");
  EXPECT_EQ(ParseLfsArguments(R"( a\ b download)").value().path, "a b");
  for (const char* wrong : {"", " upload", " a", " a delete"}) {
    EXPECT_FALSE(ParseLfsArguments(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace quorate::ssh
