#include "cli/cluster/cluster_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "env/testing/scripted_http_server.h"

namespace quorate::cli {
namespace {

// Empty if the cluster is healthy.
std::string HealthFailureOf(const env::ScriptedHttpServer& server, std::uint64_t stop = 0) {
  ApiClient client = ApiClient::Make("unix:" + server.socket(), std::chrono::seconds(10)).value();
  const Status healthy = ClusterHealth(client, {.stop = stop});
  return healthy ? std::string() : healthy.error().message();
}

TEST(ClusterHealthTest, TakesTheVerdictOfTheServer) {
  const env::ScriptedHttpServer server(
      {{.body = R"({"nodes":[],"health":{"healthy":false,"troubles":["one","two"]}})"}});
  EXPECT_EQ(HealthFailureOf(server), "the cluster is not healthy: one; two");
}

std::string StatusWithVerdicts(const std::string& verdicts, const std::string& phrases) {
  return R"({"nodes":[{"id":1,"peer":"a:1"},{"id":2,"peer":"b:1"},{"id":3,"peer":"c:1"}],"health":{"nodes":[)" +
         verdicts + "]," + phrases + "}}";
}

TEST(ClusterHealthTest, TheServerDecidesWhetherANodeMayStop) {
  const auto failure_of = [](std::uint64_t node) {
    return HealthFailureOf(
        env::ScriptedHttpServer(
            {{.body = StatusWithVerdicts(
                  R"({"id":1,"answers":true,"needed_by":null},{"id":2,"needed_by":"tool"})",
                  R"("healthy":false)")}}),
        node);
  };
  EXPECT_EQ(failure_of(1), "");
  EXPECT_EQ(failure_of(2), "node 2 (b:1) may not be stopped now: tool would have no majority");
  EXPECT_EQ(failure_of(4), "there is no node 4");
}

TEST(ClusterHealthTest, WithoutNeededByThePhrasesDecide) {
  const auto may_stop = [](std::uint64_t node, const std::string& phrases) {
    return HealthFailureOf(
               env::ScriptedHttpServer(
                   {{.body = StatusWithVerdicts(
                         R"({"id":1,"answers":true},{"id":2,"answers":true},{"id":3,"answers":false})",
                         phrases)}}),
               node)
        .empty();
  };
  const std::string stops = R"json("stops":"one of these nodes may be stopped now: 2 (b:1)")json";
  EXPECT_FALSE(may_stop(1, stops));
  EXPECT_TRUE(may_stop(2, stops));
  EXPECT_TRUE(may_stop(3, R"("tolerance":"The failure of one node can now stop tool.")"));
  EXPECT_FALSE(may_stop(3, R"("tolerance":"Too few voters of tool are usable now.")"));
}

}  // namespace

}  // namespace quorate::cli
