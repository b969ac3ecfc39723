#include "base/api_path.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate {
namespace {

constexpr std::string_view kApiPathBase = "/api/v1/repositories/";

std::string BuiltApiPath(std::string_view name, std::string_view resource = "") {
  return RepositoryApiPath(name, resource).substr(kApiPathBase.size());
}

std::string FormerApiPath(std::string_view method, const std::string& rest) {
  return InFormerSpelling(method, std::string(kApiPathBase) + rest).substr(kApiPathBase.size());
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

TEST(ApiPathTest, TheFormerSpellingEscapesSlashes) {
  EXPECT_EQ(FormerApiPath("GET", "team/log.git?refs=a/b.git"), "team%2Flog?refs=a/b.git");
  EXPECT_EQ(FormerApiPath("GET", "a/b.git/log"), "a%2Fb/log");
  EXPECT_EQ(FormerApiPath("POST", "a/b.git/archive"), "a%2Fb/archive");
  EXPECT_EQ(FormerApiPath("PUT", "a.git/config/x.refs/y.git/z.push"),
            "a/config/x.refs%2Fy.git%2Fz.push");
  EXPECT_EQ(FormerApiPath("POST", "a/b.git/consumers/c.git/ack"), "a%2Fb/consumers/c.git/ack");
  EXPECT_EQ(FormerApiPath("DELETE", "a.git/consumers/log"), "a/consumers/%6Cog");
  EXPECT_EQ(FormerApiPath("DELETE", "a/consumers/b.git/"), "a%2Fconsumers%2Fb");
}

TEST(ApiPathTest, OtherTargetsStay) {
  for (const char* rest : {"", ".git", "a%2Fb/log", "a/b.git/refs", "a.git/archive?rev=main"}) {
    EXPECT_EQ(FormerApiPath("GET", rest), rest);
  }
  EXPECT_EQ(FormerApiPath("DELETE", "a.git/"), "a.git/");
  EXPECT_EQ(FormerApiPath("DELETE", "a.git/gc"), "a.git/gc");
  EXPECT_EQ(FormerApiPath("DELETE", "a/consumers/b.git"), "a/consumers/b.git");
  EXPECT_EQ(FormerApiPath("POST", "a/consumers/b.git/ack"), "a/consumers/b.git/ack");
  EXPECT_EQ(FormerApiPath("PUT", "a/config/b.git"), "a/config/b.git");
  EXPECT_EQ(InFormerSpelling("GET", "/a/b.git/log"), "/a/b.git/log");
}

}  // namespace
}  // namespace quorate
