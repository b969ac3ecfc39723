#include "cli/cluster/cluster_commands.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "cli/cluster/cluster_status.h"

namespace quorate::cli {
namespace {

constexpr OrderedReplica kOrder{.partition = 2, .from = 1, .to = 4};

Json StatusWith(const Json& voters, const Json& move) {
  return {{"nodes", {{{"id", 1}, {"alive", false}}, {{"id", 4}, {"alive", true}}}},
          {"partitions", {{{"id", 2}, {"voters", voters}, {"move", move}}}}};
}

std::string Answer(const Json& status) {
  const Result<bool> moved = HasMoved(status, kOrder);
  return !moved ? "stopped" : *moved ? "moved" : "moves";
}

TEST(ClusterCommandsTest, AMoveGoesOnUntilTheNewReplicaVotes) {
  const Json move = {{"from", 1}, {"to", 4}};
  EXPECT_EQ(Answer(StatusWith({1, 2, 3}, move)), "moves");
  EXPECT_EQ(Answer(StatusWith({2, 3, 4}, nullptr)), "moved");
}

TEST(ClusterCommandsTest, AMoveThatCannotEndIsAnError) {
  const Json later = {{"from", 1}, {"to", 5}};
  EXPECT_EQ(Answer(StatusWith({1, 2, 3}, later)), "stopped");
  EXPECT_EQ(Answer(StatusWith({1, 2, 3}, nullptr)), "stopped") << "it has expired";

  Json lost = StatusWith({1, 2, 3}, {{"from", 1}, {"to", 4}});
  lost["nodes"][1]["alive"] = false;
  EXPECT_EQ(Answer(lost), "stopped");
}

TEST(ClusterCommandsTest, AnArchiveIsUpToDateOnlyIfThatIsKnown) {
  EXPECT_EQ(DescribeArchive({{"behind_seconds", 3}, {"unknown", nullptr}}),
            "The archive is up to date.");
  EXPECT_EQ(DescribeArchive({{"behind_seconds", 3}, {"unknown", "why"}}),
            "The state of the archive is unknown: why.");
  EXPECT_EQ(DescribeArchive({{"behind_seconds", 40}}),
            "The archive lacks the changes of the last 40 seconds.");
}

TEST(ClusterCommandsTest, TheStatusSaysWhenTheVersionRises) {
  EXPECT_EQ(DescribeVersion({{"version", 2}}), "Cluster version 2.\n");
  EXPECT_EQ(DescribeVersion({{"version", 3}, {"version_rise", nullptr}}), "Cluster version 3.\n");

  Json status = Json::parse(R"({"version":2,"version_rise":
      {"to":3,"time_unix_micros":86400000000,"held_back_by":[],"waiting":["a","b"]}})");
  EXPECT_EQ(DescribeVersion(status),
            "Cluster version 2. It rises to 3 at 1970-01-02 00:00:00 UTC, or with `quorate cluster "
            "finalize`. Until then the nodes can go back to the former release.\n"
            "These protections wait for version 3:\n  a\n  b\n");

  status["version_rise"]["time_unix_micros"] = nullptr;
  status["version_rise"]["held_back_by"] = Json::parse(R"([{"node":4,"reason":"is away"}])");
  EXPECT_NE(DescribeVersion(status).find("if all nodes run.\nNode 4 is away.\n"),
            std::string::npos);
}

TEST(ClusterCommandsTest, ARemovalSaysWhatItWaitsFor) {
  Json status = StatusWith({1, 2, 4}, nullptr);
  status["partitions"][0]["available"] = false;
  status["nodes"][1]["damaged_partitions"] = Json::array({2});
  EXPECT_EQ(DescribeRemoval(status, 4),
            "node 4 is still a member of 1 partitions; partition 2 has no majority; node 1 cannot "
            "be reached; partition 2 is damaged on node 4. `quorate cluster remove-node 4 --undo` "
            "keeps it");
  EXPECT_EQ(
      DescribeRemoval(StatusWith({1, 2, 3}, nullptr), 4),
      "node 4 has no replica left, and is not marked as removed yet; node 1 cannot be reached");
}

TEST(ClusterCommandsTest, ARemovalNamesTheRepositoriesOfEachReason) {
  EXPECT_EQ(DescribeWaits(Json::parse(R"({"waits_for":[{"reason":"one","repositories":[]},
      {"reason":"two","repositories":["a","b","c","d","e"]}]})")),
            (std::vector<std::string>{"one", "a, b, c and 2 more: two"}));
}

TEST(ClusterCommandsTest, TheOldestCheckOfPacksIsKnownOnlyIfAllNodesReportOne) {
  const std::chrono::system_clock::time_point now(std::chrono::hours(30));
  Json status = StatusWith({1, 4}, nullptr);
  status["nodes"][0]["scrubbed_since_unix_micros"] =
      std::chrono::microseconds(std::chrono::hours(5)).count();
  status["nodes"][1]["scrubbed_since_unix_micros"] = nullptr;
  EXPECT_NE(DescribeScrubbing(status, now).find("unknown: node 4"), std::string::npos);

  status["nodes"][1]["scrubbed_since_unix_micros"] =
      std::chrono::microseconds(std::chrono::hours(29)).count();
  EXPECT_EQ(DescribeScrubbing(status, now), "\nAll packs were checked within the last 25 hours.\n");
}

}  // namespace
}  // namespace quorate::cli
