#include "http/route_match.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "base/api_path.h"

namespace quorate::http {
namespace {

std::string Matched(std::string_view method, const std::string& rest, std::string_view query = "") {
  const Result<RouteMatch> match = MatchRoute(method, "/api/v1/" + rest, query);
  if (!match) {
    return std::string(CodeName(match.error().code()));
  }
  if (match->route == nullptr) {
    return "only " + match->allowed;
  }
  return fmt::format("{} [{}] [{}]", match->route->path.substr(match->route->path.rfind('/') + 1),
                     match->repository, fmt::join(match->arguments, " "));
}

TEST(RouteMatchTest, AResourceComesBeforeARepositoryOfThatName) {
  EXPECT_EQ(Matched("GET", "repositories/a/b/log"), "log [a/b] []");
  EXPECT_EQ(Matched("GET", "repositories/a%2Flog"), "{repository}.git [a/log] []");
  EXPECT_EQ(Matched("GET", "repositories/log"), "{repository}.git [log] []");
  EXPECT_EQ(Matched("GET", "repositories/a/config/log"), "log [a/config] []");
  EXPECT_EQ(Matched("DELETE", "repositories/a/log"), "only GET");
}

TEST(RouteMatchTest, EveryRouteOfARepositoryTakesPlainSlashesAndTheSuffix) {
  constexpr std::string_view kPrefix = "/api/v1/repositories/{repository}";
  for (const Route& route : Routes()) {
    if (!route.path.starts_with(kPrefix)) {
      continue;
    }
    std::string resource(route.path.substr(kPrefix.size()));
    resource.erase(0, std::min(resource.find('/'), resource.size() - 1) + 1);
    for (const char* name : {"a", "a/config", "a/log", "a/consumers/b", "a/transactions/b"}) {
      const auto match = MatchRoute(route.method, RepositoryApiPath(name, resource), "");
      ASSERT_TRUE(match) << route.path << " " << name;
      EXPECT_EQ(match->route, &route) << route.path << " " << name;
      EXPECT_EQ(match->repository, name) << route.path;
    }
  }
  EXPECT_EQ(Matched("PUT", "repositories/a/b.git/config/protect.refs/heads/main.push"),
            "{variable} [a/b] [protect.refs/heads/main.push]");
  EXPECT_EQ(Matched("DELETE", "repositories/a/consumers/b.git"), "{consumer} [a] [b.git]");
}

TEST(RouteMatchTest, TheRoutesOfRelease04AlsoTakeANameWithoutTheSuffix) {
  for (const std::string row : {"GET ",
                                "PATCH ",
                                "DELETE ",
                                "GET /log",
                                "GET /changes",
                                "GET /config",
                                "PATCH /config",
                                "GET /consumers",
                                "POST /consumers",
                                "POST /gc",
                                "POST /fsck",
                                "POST /purge",
                                "POST /fork",
                                "POST /rename",
                                "POST /restore",
                                "POST /archive",
                                "PUT /config/x.git",
                                "POST /consumers/c.git/ack",
                                "DELETE /consumers/c.git",
                                "DELETE /consumers/%6Cog",
                                "GET /transactions/1",
                                "GET /config/",
                                "GET /consumers/"}) {
    const std::string method = row.substr(0, row.find(' '));
    const std::string resource = row.substr(method.size() + 1);
    const std::string expected = Matched(method, "repositories/a/b.git" + resource);
    EXPECT_NE(expected.find(" [a/b] "), std::string::npos) << row;
    EXPECT_EQ(Matched(method, "repositories/a/b" + resource), expected) << row;
    EXPECT_EQ(Matched(method, "repositories/a%2Fb" + resource), expected) << row;
  }
  EXPECT_EQ(Matched("GET", "repositories/a/refs"), "{repository}.git [a/refs] []");
  EXPECT_EQ(Matched("GET", "repositories/a/archive"), "{repository}.git [a/archive] []");
}

TEST(RouteMatchTest, OnlyANameThatLooksLikeAResourceTakesAFinalSlash) {
  EXPECT_EQ(Matched("GET", "repositories/a/transactions/b.git/"),
            "{repository}.git [a/transactions/b] []");
  EXPECT_EQ(Matched("DELETE", "repositories/a.git/"), "not_found");
  EXPECT_EQ(Matched("DELETE", "repositories/a.git/gc"), "only POST");
}

TEST(RouteMatchTest, AJobIsOnlyBegun) {
  EXPECT_EQ(Matched("POST", "repositories/a/gc"), "gc [a] []");
  EXPECT_EQ(Matched("DELETE", "repositories/a/gc"), "{repository}.git [a/gc] []");
  EXPECT_EQ(Matched("DELETE", "repositories/a/consumers"), "only GET, POST");
  EXPECT_EQ(Matched("DELETE", "repositories/a/consumers/c/ack"), "only POST");
}

TEST(RouteMatchTest, ParametersAreDecoded) {
  EXPECT_EQ(Matched("PUT", "repositories/a/config/protect.refs%2Fx.push"),
            "{variable} [a] [protect.refs/x.push]");
  EXPECT_EQ(Matched("PUT", "groups/g/members/ann%40x"), "{user} [] [g ann@x]");
  EXPECT_EQ(Matched("POST", "webhooks/post-receive:a/b/redeliver"),
            "redeliver [] [post-receive:a/b]");
  EXPECT_EQ(Matched("DELETE", "users/%zz"), "invalid_argument");
}

TEST(RouteMatchTest, AMalformedQueryIsRefusedByTheApi) {
  EXPECT_EQ(Matched("DELETE", "hooks/update", "scope=%zz"), "invalid_argument");
  EXPECT_EQ(Matched("GET", "webhooks", "repository=100%"), "invalid_argument");
  EXPECT_TRUE(MatchRoute("GET", "/readyz", "load=100%"));
}

TEST(RouteMatchTest, AQueryMayNameTheRepository) {
  EXPECT_EQ(Matched("GET", "webhooks", "repository=a%2Fb"),
            "webhooks?repository={repository} [a/b] []");
  EXPECT_EQ(Matched("GET", "webhooks", "repository="), "webhooks [] []");
  EXPECT_EQ(Matched("POST", "webhooks", "repository=a"), "invalid_argument");
  EXPECT_EQ(Matched("PUT", "webhooks", "repository=a"), "only GET, POST");
}

TEST(RouteMatchTest, AnUnfinishedPathNamesNothing) {
  for (const char* rest : {"", "repositories/", "users/", "users//tokens", "cluster/nodes/1/x"}) {
    EXPECT_EQ(Matched("GET", rest), "not_found") << rest;
  }
  EXPECT_EQ(Matched("GET", "repositories/team/a.git/unknown"), "not_found");
  EXPECT_EQ(Matched("DELETE", "repositories/team/"), "invalid_argument");
}

}  // namespace
}  // namespace quorate::http
