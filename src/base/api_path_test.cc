#include "base/api_path.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate {
namespace {

constexpr std::string_view kApiPathBase = "/api/v1/repositories/";

std::string BuiltApiPath(std::string_view name, std::string_view resource = "") {
  return RepositoryApiPath(name, resource).substr(kApiPathBase.size());
}

TEST(ApiPathTest, ANameKeepsItsSlashes) {
  EXPECT_EQ(BuiltApiPath("team/config"), "team/config.git");
  EXPECT_EQ(BuiltApiPath("team/c++", "?refs=1"), "team/c%2B%2B.git?refs=1");
  EXPECT_EQ(BuiltApiPath("team/tool", "log?limit=1"), "team/tool.git/log?limit=1");
  EXPECT_EQ(BuiltApiPath("a/consumers/b"), "a/consumers/b.git/");
}

TEST(ApiPathTest, AnInvalidNameNamesNoOtherRepository) {
  EXPECT_EQ(BuiltApiPath("a/../b"), "a%2F..%2Fb.git");
  EXPECT_EQ(BuiltApiPath("a//b"), "a%2F%2Fb.git");
  EXPECT_EQ(BuiltApiPath("/a"), "%2Fa.git");
  EXPECT_EQ(BuiltApiPath("a.git/config/b"), "a.git%2Fconfig%2Fb.git");
}

}  // namespace
}  // namespace quorate
