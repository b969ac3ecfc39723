#include "cli/cluster/cluster_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/cluster/tolerance.h"
#include "env/testing/scripted_http_server.h"

namespace quorate::cli {
namespace {

using ::testing::ElementsAre;

class ClusterHealthTest : public ::testing::Test {
 protected:
  ClusterHealthTest() { Replicate("aaa"); }

  // One letter for the zone of each node.
  void Replicate(const std::string& zones) {
    status_ = Json();
    Json replicas;
    Json voters;
    for (std::size_t id = 1; id <= zones.size(); ++id) {
      status_["nodes"].push_back(
          {{"id", id}, {"alive", true}, {"join", true}, {"zone", zones.substr(id - 1, 1)}});
      replicas.push_back({{"node", id}, {"votes", true}, {"behind", 0}});
      voters.push_back(id);
    }
    for (const int id : {1, 2}) {
      status_["partitions"].push_back({{"id", id},
                                       {"leader", 1},
                                       {"repositories", {"tool"}},
                                       {"voters", voters},
                                       {"replicas", replicas}});
    }
  }
  std::vector<std::uint64_t> MayStop() const {
    std::vector<std::uint64_t> nodes = {1, 2, 3};
    std::erase_if(nodes, [this](std::uint64_t node) { return !CheckMayStop(status_, node); });
    return nodes;
  }

  Json status_;
};

TEST_F(ClusterHealthTest, AnyNodeOfAHealthyClusterMayStop) {
  EXPECT_THAT(FindTroubles(status_), ElementsAre());
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
  EXPECT_EQ(CheckMayStop(status_, 4).error().code(), Code::kNotFound);
}

TEST_F(ClusterHealthTest, TheToleranceIsThatOfTheWeakestPartition) {
  Replicate("aaaaa");
  EXPECT_EQ(DescribeTolerance(status_), "Every partition now survives the failure of any 2 nodes.");
  status_["nodes"][4]["alive"] = false;
  EXPECT_EQ(DescribeTolerance(status_),
            "Every partition now survives the failure of any one node.");
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
  status_["nodes"][0]["damaged_partitions"] = {2};
  EXPECT_EQ(DescribeTolerance(status_), "The failure of one node can now stop tool.");
  EXPECT_THAT(MayStop(), ElementsAre(1));
  status_["partitions"][1]["replicas"][1]["behind"] = 101;
  EXPECT_EQ(DescribeTolerance(status_), "Too few voters of tool are usable now.");
}

TEST_F(ClusterHealthTest, TheToleranceNamesAZoneWithMostVoters) {
  Replicate("aabbc");
  EXPECT_THAT(DescribeTolerance(status_), ::testing::EndsWith("any 2 nodes, or of any one zone."));
  Replicate("aaabc");
  EXPECT_THAT(DescribeTolerance(status_), ::testing::EndsWith("any 2 nodes, but not of zone a."));
}

TEST_F(ClusterHealthTest, VotersOnRemovedNodesCountForTheMajority) {
  status_["partitions"][1]["majority"] = 3;
  EXPECT_THAT(MayStop(), ElementsAre());
}

TEST_F(ClusterHealthTest, ANodeThatIsConnectedButStillStartsDoesNotCount) {
  status_["nodes"][2]["join"] = nullptr;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 3 does not answer"));
  EXPECT_THAT(MayStop(), ElementsAre(3));
}

TEST_F(ClusterHealthTest, AReplicaThatIsFarBehindDoesNotCount) {
  status_["partitions"][1]["replicas"][1]["behind"] = 101;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("tool has a replica that is behind"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(ClusterHealthTest, AnArchiveThatFailsIsATroubleButKeepsNoNodeFromStopping) {
  status_["archive"]["failing"].push_back({{"what", "tool"}, {"reason", "no space"}});
  EXPECT_THAT(FindTroubles(status_), ElementsAre("not archived: tool (no space)"));
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(ClusterHealthTest, ANodeThatLeftAQuestionUnansweredDoesNotCount) {
  status_["nodes"][1]["damaged_partitions"] = nullptr;  // An earlier release.
  EXPECT_THAT(FindTroubles(status_), ElementsAre());

  status_["nodes"][1]["unanswered"] = {"damage"};
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 2 has not reported on: damage"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(ClusterHealthTest, ADamagedReplicaDoesNotCount) {
  status_["nodes"][0]["damaged_partitions"] = {2};
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 1 has 1 fenced or damaged replicas"));
  EXPECT_THAT(MayStop(), ElementsAre(1));
}

TEST_F(ClusterHealthTest, TheRemainingNodesMustReachEachOther) {
  status_["nodes"][0]["unreachable"] = {2};
  EXPECT_THAT(MayStop(), ElementsAre(1, 2));
}

TEST_F(ClusterHealthTest, ANodeWithAFullDiskDoesNotCount) {
  status_["nodes"][1]["spare_bytes"] = 0;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 2 has a full disk"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(ClusterHealthTest, ANodeWhoseDiskHangsDoesNotCount) {
  status_["nodes"][0]["sync_micros"] = 2'000'000;
  status_["nodes"][1]["sync_micros"] = 6'000'000;
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(ClusterHealthTest, ANodeThatHasAnnouncedItsStopDoesNotCount) {
  status_["nodes"][2]["stopping"] = true;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 3 is stopping"));
  EXPECT_THAT(MayStop(), ElementsAre(3));
}

TEST_F(ClusterHealthTest, ManyPartitionsMakeOnePhrase) {
  for (Json& partition : status_["partitions"]) {
    partition["available"] = false;
  }
  EXPECT_THAT(FindTroubles(status_), ElementsAre("the catalog and 1 more have no majority"));
}

TEST_F(ClusterHealthTest, BlockedPortsAndFlappingLinksAreNamedAndDistanceIsNoTrouble) {
  status_["nodes"][0]["handicaps"].push_back({{"kind", "far"}, {"what", "it is far"}});
  status_["nodes"][0]["links"] = Json::parse(R"([
      {"node": 2, "losses": 2, "ports": [{"protocol": "gRPC", "address": "b:1", "reachable": false}]},
      {"node": 3, "losses": 4, "flapping": true, "ports": [{"reachable": true}]}])");
  EXPECT_THAT(FindTroubles(status_),
              ElementsAre("node 1 does not reach the gRPC port b:1 of node 2",
                          "node 1 keeps losing contact with node 3 (4 times in five minutes)"));
}

TEST_F(ClusterHealthTest, FailsWhileARecoveryDiffersFromItsPlan) {
  const auto verdict = [this](const std::string& node, int http_status = 200) {
    const env::ScriptedHttpServer server(
        {{.body = status_.dump()}, {.body = R"({"nodes":[)" + node + "]}", .status = http_status}});
    ApiClient client = ApiClient::Make("unix:" + server.socket(), std::chrono::seconds(10)).value();
    const Status healthy = ClusterHealth(client, {});
    return healthy ? std::string() : healthy.error().message();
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
