#include "cli/cluster/cluster_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "env/testing/scripted_http_server.h"

namespace quorate::cli {
namespace {

// Empty if the cluster is healthy.
std::string HealthFailureOf(const env::ScriptedHttpServer& server) {
  ApiClient client = ApiClient::Make("unix:" + server.socket(), std::chrono::seconds(10)).value();
  const Status healthy = ClusterHealth(client, {});
  return healthy ? std::string() : healthy.error().message();
}

TEST(ClusterHealthTest, TakesTheVerdictOfTheServer) {
  const env::ScriptedHttpServer server(
      {{.body = R"({"nodes":[],"health":{"healthy":false,"troubles":["one","two"]}})"}});
  EXPECT_EQ(HealthFailureOf(server), "the cluster is not healthy: one; two");
}

TEST(ClusterHealthTest, JudgesTheStatusOfAnEarlierRelease) {
  const env::ScriptedHttpServer server({{.body = R"({"nodes":[{"id":1,"alive":false}]})"}});
  EXPECT_EQ(HealthFailureOf(server), "the cluster is not healthy: node 1 does not answer");
}

TEST(ClusterHealthTest, FailsWhileARecoveryDiffersFromItsPlan) {
  const auto verdict = [](const std::string& node, int http_status = 200) {
    const env::ScriptedHttpServer server(
        {{.body = R"({"nodes":[{"id":2,"alive":true,"join":true}]})"},
         {.body = R"({"nodes":[)" + node + "]}", .status = http_status}});
    return HealthFailureOf(server);
  };
  EXPECT_THAT(verdict(R"({"id":2,"differences":[{"repository":"tool","what":"lacks"}]})"),
              testing::EndsWith("differs from its plan: tool lacks"));
  EXPECT_THAT(verdict(R"({"id":2,"error":"timeout"})"),
              testing::HasSubstr("node 2 has not reported"));
  EXPECT_EQ(verdict(R"({"id":2,"differences":[],"set_aside":[{"unchosen":true}]})"), "");
  EXPECT_EQ(verdict(R"({"id":2,"error":"unknown call","earlier_release":true})"), "");
  EXPECT_EQ(verdict("", 404), "");
}

}  // namespace

}  // namespace quorate::cli
