#include "health/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "health/tolerance.h"
#include "health/troubles.h"

namespace quorate::health {
namespace {

using ::testing::ElementsAre;

class VerdictTest : public ::testing::Test {
 protected:
  VerdictTest() { Replicate("aaa"); }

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

TEST_F(VerdictTest, AnyNodeOfAHealthyClusterMayStop) {
  EXPECT_THAT(FindTroubles(status_), ElementsAre());
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
  EXPECT_EQ(CheckMayStop(status_, 4).error().code(), Code::kNotFound);
}

TEST_F(VerdictTest, TheToleranceIsThatOfTheWeakestPartition) {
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

TEST_F(VerdictTest, TheToleranceNamesAZoneWithMostVoters) {
  Replicate("aabbc");
  EXPECT_THAT(DescribeTolerance(status_), ::testing::EndsWith("any 2 nodes, or of any one zone."));
  Replicate("aaabc");
  EXPECT_THAT(DescribeTolerance(status_), ::testing::EndsWith("any 2 nodes, but not of zone a."));
}

TEST_F(VerdictTest, VotersOnRemovedNodesCountForTheMajority) {
  status_["partitions"][1]["majority"] = 3;
  EXPECT_THAT(MayStop(), ElementsAre());
}

TEST_F(VerdictTest, ANodeThatIsConnectedButStillStartsDoesNotCount) {
  status_["nodes"][2]["join"] = nullptr;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 3 does not answer"));
  EXPECT_THAT(MayStop(), ElementsAre(3));
}

TEST_F(VerdictTest, ANodeThatDoesNotAnswerIsNoTroubleOfTheOthers) {
  const auto troubles_of_first = [this] {
    return Judge(status_, [] { return Result<Json>(Json()); }).value()["nodes"][0]["troubles"];
  };
  status_["nodes"][0]["unreachable"] = {3};
  EXPECT_EQ(troubles_of_first(), Json::array({"node 1 does not reach node 3"}));
  status_["nodes"][2]["alive"] = false;
  EXPECT_EQ(troubles_of_first(), Json::array());
}

TEST_F(VerdictTest, AReplicaThatIsFarBehindDoesNotCount) {
  status_["partitions"][1]["replicas"][1]["behind"] = 101;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("tool has a replica that is behind"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, AnArchiveThatFailsIsATroubleButKeepsNoNodeFromStopping) {
  status_["archive"]["failing"].push_back({{"what", "tool"}, {"reason", "no space"}});
  EXPECT_THAT(FindTroubles(status_), ElementsAre("not archived: tool (no space)"));
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(VerdictTest, ANodeThatLeftAQuestionUnansweredDoesNotCount) {
  status_["nodes"][1]["damaged_partitions"] = nullptr;  // An earlier release.
  EXPECT_THAT(FindTroubles(status_), ElementsAre());

  status_["nodes"][1]["unanswered"] = {"damage"};
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 2 has not reported on: damage"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, ADamagedReplicaDoesNotCount) {
  status_["nodes"][0]["damaged_partitions"] = {2};
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 1 has 1 fenced or damaged replicas"));
  EXPECT_THAT(MayStop(), ElementsAre(1));
}

TEST_F(VerdictTest, PushesThatOnlyAFormerReplicaHasAreATroubleButKeepNoNodeFromStopping) {
  status_["nodes"][0]["kept_partitions"] = {2};
  EXPECT_THAT(
      FindTroubles(status_),
      ElementsAre(
          "node 1 keeps a former replica of partition 2 with pushes that the repository lacks"));
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(VerdictTest, TheRemainingNodesMustReachEachOther) {
  status_["nodes"][0]["unreachable"] = {2};
  EXPECT_THAT(MayStop(), ElementsAre(1, 2));
}

TEST_F(VerdictTest, ANodeWithAFullDiskDoesNotCount) {
  status_["nodes"][1]["spare_bytes"] = 0;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 2 has a full disk"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, ANodeWhoseDiskHangsDoesNotCount) {
  status_["nodes"][0]["sync_micros"] = 2'000'000;
  status_["nodes"][1]["sync_micros"] = 6'000'000;
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, ANodeThatHasAnnouncedItsStopDoesNotCount) {
  status_["nodes"][2]["stopping"] = true;
  EXPECT_THAT(FindTroubles(status_), ElementsAre("node 3 is stopping"));
  EXPECT_THAT(MayStop(), ElementsAre(3));
}

TEST_F(VerdictTest, ManyPartitionsMakeOnePhrase) {
  for (Json& partition : status_["partitions"]) {
    partition["available"] = false;
  }
  EXPECT_THAT(FindTroubles(status_), ElementsAre("the catalog and 1 more have no majority"));
}

TEST_F(VerdictTest, BlockedPortsAndFlappingLinksAreNamedAndDistanceIsNoTrouble) {
  status_["nodes"][0]["handicaps"].push_back({{"kind", "far"}, {"what", "it is far"}});
  status_["nodes"][0]["links"] = Json::parse(R"([
      {"node": 2, "losses": 2, "ports": [{"protocol": "gRPC", "address": "b:1", "reachable": false}]},
      {"node": 3, "losses": 4, "flapping": true, "ports": [{"reachable": true}]}])");
  EXPECT_THAT(FindTroubles(status_),
              ElementsAre("node 1 does not reach the gRPC port b:1 of node 2",
                          "node 1 keeps losing contact with node 3 (4 times in five minutes)"));
}

TEST_F(VerdictTest, NamesWhatIsInTroubleWithoutAskingAboutARecovery) {
  status_["nodes"][1]["spare_bytes"] = 0;
  status_["nodes"][2]["join"] = nullptr;
  status_["partitions"][1]["leader"] = 0;
  const auto ask = []() -> Result<Json> { return Error(Code::kInternal, "it was asked"); };
  EXPECT_EQ(Judge(status_, ask).value(), Json::parse(R"({
      "healthy": false,
      "troubles": ["node 2 has a full disk", "node 3 does not answer", "tool has no leader"],
      "stops": "no node may be stopped without an outage",
      "tolerance": "Too few voters of the catalog are usable now.",
      "nodes": [{"id": 1, "answers": true, "troubles": []},
                {"id": 2, "answers": true, "troubles": ["node 2 has a full disk"]},
                {"id": 3, "answers": false, "troubles": ["node 3 does not answer"]}],
      "partitions": [{"id": 2, "trouble": "no leader"}]})"));
}

TEST_F(VerdictTest, ANodeThatIsDownIsNotListedAsOneToStop) {
  const auto stops = [this] {
    return Judge(status_, [] { return Json::object(); }).value().at("stops");
  };
  status_["nodes"][2]["alive"] = false;
  EXPECT_EQ(stops(), "no node may be stopped without an outage");
  EXPECT_THAT(MayStop(), ElementsAre(3));
  Replicate("aaaaa");
  status_["nodes"][2]["alive"] = false;
  EXPECT_EQ(stops(), "one of these nodes may be stopped now: 1, 2, 4, 5");
}

TEST_F(VerdictTest, IsNotHealthyWithoutTheResultOfARecovery) {
  EXPECT_EQ(Judge(status_, [] { return Json::object(); }).value().at("healthy"), true);
  EXPECT_FALSE(Judge(status_, [] { return Error(Code::kUnavailable, "no answer"); }));
}

}  // namespace

}  // namespace quorate::health
