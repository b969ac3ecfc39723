#include "git/repository_name.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace quorate::git {
namespace {

using testing::HasSubstr;

TEST(RepositoryNameTest, AcceptsWhatPeopleCallTheirRepositories) {
  for (const std::string name : {
           "a",
           "group/project",
           "A.b_c-d/0",
           "x/api",
           "apis",
           "a.gitx/b",
           "git/lock",
           "org/.github",
           ".vim",
           "c++",
           "C#",
           "~ann/dotfiles",
           "My Repo",
           "yarn.lock",
           "a/-b",
           "R&D (old), v1.0; 50@home = 'x'!",
           "\xe9\xa1\xb9\xe7\x9b\xae/\xd0\xba\xd0\xbe\xd0\xb4",
           "\xd8\xb3\xd9\x84\xd8\xa7\xd9\x85",
           "readyz",
           "...",
       }) {
    EXPECT_TRUE(CheckRepositoryName(name)) << name;
  }
  EXPECT_TRUE(CheckRepositoryName(std::string(1000, 'n')));
}

TEST(RepositoryNameTest, SaysWhichRuleIsBroken) {
  const struct {
    std::string name;
    std::string why;
  } cases[] = {
      {"", "name is empty"},
      {std::string(1001, 'n'), "longer than 1000 bytes"},
      {"/a", "empty component"},
      {"a/", "empty component"},
      {"a//b", "empty component"},
      {" a", "begins or ends with a space"},
      {"a /b", "begins or ends with a space"},
      {"\xe4", "'\\xe4' is not UTF-8"},
      {std::string("a\0b", 3), "'a\\x00b' has an invisible character"},
      {"a\xe2\x80\xae"
       "b",
       "invisible character"},
      {"a\\b", "has a '\\'"},
      {"a%b", "has a '%'"},
      {"a?", "has a '?'"},
      {"*", "has a '*'"},
      {"a/../b", "has the component '..'"},
      {".", "has the component '.'"},
      {"-rf", "begins with '-'"},
      {"a.git", "ends with '.git'"},
      {"a.GIT/b", "ends with '.git'"},
      {".git", "ends with '.git'"},
      {"api", "reserved"},
      {"api/x", "reserved"},
  };

  for (const auto& [name, why] : cases) {
    const Status checked = CheckRepositoryName(name);
    ASSERT_FALSE(checked) << name;
    EXPECT_EQ(checked.error().code(), Code::kInvalidArgument);
    EXPECT_THAT(checked.error().message(), HasSubstr(why)) << name;
    EXPECT_THAT(checked.error().message(), HasSubstr("repository name"));
  }
}

}  // namespace
}  // namespace quorate::git
