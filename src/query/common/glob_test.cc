#include "query/common/glob.h"

#include <gtest/gtest.h>

#include <string>
#include <tuple>

namespace quorate::query {
namespace {

TEST(GlobTest, MatchesPaths) {
  for (const auto& [pattern, text, matches] :
       std::initializer_list<std::tuple<const char*, const char*, bool>>{
           {"", "", true},
           {"a", "ab", false},
           {"*.c", ".c", true},
           {"*.c", "d/a.c", false},
           {"a?c", "abc", true},
           {"a?c", "a/c", false},
           {"**/c", "c", true},
           {"**/c", "a/b/c", true},
           {"**/c", "ac", false},
           {"a/**", "a/b/c", true},
           {"a/**", "a", false},
           {"a/**/c", "a/c", true},
           {"a/**/c", "a/xc", false},
           {"a**c", "a/c", false},
           {"a**c", "abc", true},
           {"[a-c]", "b", true},
           {"[!a-c]", "b", false},
           {"[^a]", "/", false},
           {"[]]", "]", true},
           {"[a-]", "-", true},
           {"[[:digit:]x]", "7", true},
           {"[[:no:]]", "n", false},
           {"[a", "[a", false},
           {"\\*", "*", true},
           {"\\*", "a", false},
           {"a\\", "a\\", false}}) {
    EXPECT_EQ(MatchesGlob(pattern, text), matches) << pattern << " " << text;
  }
}

TEST(GlobTest, ObeysItsOptions) {
  EXPECT_TRUE(MatchesGlob("a*c?e", "a/b/c/e", {.paths = false}));
  EXPECT_TRUE(MatchesGlob("A[b-c]*.C", "aBx.c", {.ignore_case = true}));
  EXPECT_FALSE(MatchesGlob("[!a]", "A", {.ignore_case = true}));
}

TEST(GlobTest, ManyStarsCauseNoBacktracking) {
  std::string pattern;
  for (int i = 0; i < 100; ++i) {
    pattern += "*a";
  }
  EXPECT_FALSE(MatchesGlob(pattern + "b", std::string(1000, 'a')));
}

}  // namespace
}  // namespace quorate::query
