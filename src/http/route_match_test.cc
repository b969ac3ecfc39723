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
  EXPECT_EQ(Matched("GET", "repositories/a%2Flog"), "{repository} [a/log] []");
  EXPECT_EQ(Matched("GET", "repositories/log"), "{repository} [log] []");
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

TEST(RouteMatchTest, AJobIsOnlyBegun) {
  EXPECT_EQ(Matched("POST", "repositories/a/gc"), "gc [a] []");
  EXPECT_EQ(Matched("DELETE", "repositories/a/gc"), "{repository} [a/gc] []");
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
  EXPECT_EQ(Matched("DELETE", "repositories/team/"), "invalid_argument");
}

}  // namespace
}  // namespace quorate::http
