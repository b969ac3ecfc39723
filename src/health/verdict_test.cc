#include "health/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/cluster_status.h"
#include "health/checks.h"

namespace quorate::health {
namespace {

using cluster::ArchiveDescription;
using cluster::NodeDescription;
using cluster::Severity;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using Texts = std::vector<std::string>;

constexpr std::uint64_t kAmpleSpace = std::uint64_t{100} << 30;
constexpr PartitionId kTool{7};

class VerdictTest : public testing::Test {
 protected:
  VerdictTest() { Replicate("aaa"); }

  // Each letter is the zone of one node.
  void Replicate(const std::string& zones) {
    cluster_ = {};
    cluster_.replicas = zones.size();
    std::vector<NodeId> voters;
    for (const char zone : zones) {
      const NodeId id = voters.emplace_back(NodeId{voters.size() + 1});
      cluster_.nodes.push_back(
          {.id = id, .http_address = "", .peer_address = "", .zone = {zone}, .alive = true});
      reports_[id] = {
          .groups = {}, .copies = {}, .fenced = {}, .spare_bytes = kAmpleSpace, .joins = true};
    }
    cluster_.partitions = {
        {.id = kMetaPartition, .leader = NodeId{1}, .voters = voters},
        {.id = kTool, .leader = NodeId{1}, .voters = voters, .repositories = {"tool"}}};
  }
  void Lose(NodeId node) {
    cluster_.nodes[node.value - 1].alive = false;
    reports_.erase(node);
  }
  void Lag(NodeId node) {
    reports_[NodeId{1}].groups = {{.partition = kTool,
                                   .leader = NodeId{1},
                                   .voters = partition().voters,
                                   .learners = {},
                                   .behind = {{node, cluster::kBehindNormally + 1}}}};
  }
  cluster::PartitionDescription& partition() { return cluster_.partitions.back(); }
  cluster::NodeReport& report(std::uint64_t node) { return reports_.at(NodeId{node}); }

  cluster::ClusterDescription Reported() const {
    cluster::ClusterDescription cluster = cluster_;
    AddReports(reports_, cluster);
    return cluster;
  }
  cluster::PartitionDescription Judged() const { return Reported().partitions.back(); }
  Json Members() const {
    const cluster::ClusterDescription cluster = Reported();
    const cluster::Conditions conditions = FindConditions(cluster, restore_tests_);
    Json status = {{"health", DescribeVerdict(cluster, conditions)}};
    AddConditions(cluster, conditions, status);
    return status;
  }
  Texts Advice() const { return Members()["advice"]; }
  Texts Errors() const { return Members()["health"]["troubles"]; }
  std::string Survived() const { return Members()["health"]["tolerance"]; }
  Texts Codes() const {
    Texts codes;
    for (const cluster::Condition& one : FindConditions(Reported(), restore_tests_)) {
      EXPECT_FALSE(one.subject.empty() || one.text.empty() || one.remedy.empty()) << one.code;
      codes.push_back(one.code);
    }
    return codes;
  }
  std::vector<int> MayStop() const {
    const Json nodes = Members()["health"]["nodes"];
    std::vector<int> ids = {1, 2, 3};
    std::erase_if(ids, [&](int id) {
      return !nodes.at(static_cast<std::size_t>(id - 1)).at("needed_by").is_null();
    });
    return ids;
  }

  cluster::ClusterDescription cluster_;
  cluster::NodeReports reports_;
  archive::RestoreTestSummary restore_tests_;
};

TEST_F(VerdictTest, AnyNodeOfAHealthyClusterMayStop) {
  EXPECT_EQ(Members()["health"]["healthy"], true);
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(VerdictTest, AConditionOfANodeReachesAllMembers) {
  cluster_.nodes[1].peer_address = "b:1";
  report(2).process.emplace().conditions = {{"new_check", Severity::kWarning, "is odd", "Look."}};
  EXPECT_EQ(Members()["conditions"],
            Json::parse(R"([{"code": "new_check", "severity": "warning", "subject": "node 2",
      "text": "node 2 (b:1) is odd", "remedy": "Look."}])"));
  EXPECT_THAT(Advice(), ElementsAre("Node 2 is odd."));
  EXPECT_EQ(Members()["health"]["healthy"], true);
  EXPECT_EQ(Members()["nodes"][1]["troubles"], Json::array());

  report(2).process->conditions[0].severity = Severity::kError;
  EXPECT_THAT(Errors(), ElementsAre("node 2 (b:1) is odd"));
  EXPECT_EQ(Members()["nodes"][1]["troubles"], Json::array({"is odd"}));
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(VerdictTest, AProblemIsAnError) {
  report(3).health.emplace().ahead = 5'000'000;
  const std::string text = "its clock is 5.0 s ahead of most others";
  EXPECT_THAT(Codes(), ElementsAre("clock_skewed"));
  EXPECT_THAT(Errors(), ElementsAre("node 3: " + text));
  EXPECT_THAT(Advice(), ElementsAre("Node 3 does not lead: " + text + "."));
  EXPECT_EQ(Members()["nodes"][2]["problems"], Json::array({text}));
}

TEST_F(VerdictTest, TheToleranceIsThatOfTheWeakestPartition) {
  Replicate("aaaaa");
  EXPECT_EQ(Survived(), "Every partition now survives the failure of any 2 nodes.");
  Lose(NodeId{5});
  EXPECT_EQ(Survived(), "Every partition now survives the failure of any one node.");
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
  report(1).findings.emplace().damaged = {kTool};
  EXPECT_EQ(Survived(), "The failure of one node can now stop tool.");
  EXPECT_THAT(MayStop(), ElementsAre(1));
  Lag(NodeId{2});
  EXPECT_EQ(Survived(), "Too few voters of tool are usable now.");
}

TEST_F(VerdictTest, TheToleranceNamesAZoneWithMostVoters) {
  Replicate("aabbc");
  EXPECT_THAT(Survived(), EndsWith("any 2 nodes, or of any one zone."));
  Replicate("aaabc");
  EXPECT_THAT(Survived(), EndsWith("any 2 nodes, but not of zone a."));
}

TEST_F(VerdictTest, VotersOnRemovedNodesCountForTheMajority) {
  partition().voters.push_back(NodeId{4});
  EXPECT_THAT(MayStop(), IsEmpty());
}

TEST_F(VerdictTest, ANodeThatIsConnectedButStillStartsDoesNotCount) {
  reports_.erase(NodeId{3});
  EXPECT_THAT(Codes(), ElementsAre("node_not_reporting"));
  EXPECT_THAT(Errors(), ElementsAre("node 3 does not answer"));
  EXPECT_THAT(MayStop(), ElementsAre(3));
}

TEST_F(VerdictTest, ANodeThatDoesNotAnswerIsNoFaultOfTheOthers) {
  const auto errors_of_first = [this] { return Members()["health"]["nodes"][0]["troubles"]; };
  report(1).faults.unreachable = std::vector{NodeId{3}};
  report(2).faults.unreachable.emplace();
  EXPECT_EQ(errors_of_first(), Json::array({"node 1 does not reach node 3"}));
  Lose(NodeId{3});
  EXPECT_EQ(errors_of_first(), Json::array());
  EXPECT_THAT(Codes(), ElementsAre("node_unreachable", "link_cut", "partition_short_of_replicas"));
  report(2).faults.unreachable = std::vector{NodeId{3}};
  EXPECT_THAT(Codes(), ElementsAre("node_unreachable", "partition_short_of_replicas"));
}

TEST_F(VerdictTest, AReplicaThatIsFarBehindDoesNotCount) {
  Lag(NodeId{2});
  EXPECT_THAT(Codes(), ElementsAre("replica_behind"));
  EXPECT_THAT(Errors(), ElementsAre("tool has a replica that is behind"));
  EXPECT_THAT(Advice(), IsEmpty());
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, FaultsOfTheArchiveAreErrorsButKeepNoNodeFromStopping) {
  report(1).archive.emplace().failing = {{"tool", "no space"}};
  restore_tests_.failing = {{"art", "a pack is missing"}, {"tool", "the same"}};
  restore_tests_.not_expired = "no proof";
  EXPECT_THAT(Codes(), ElementsAre("archive_failing", "rehearsal_failed", "expiry_refused",
                                   "archive_missing"));
  EXPECT_THAT(Errors(),
              ElementsAre("not archived: tool (no space; on node 1)",
                          "art and 1 more cannot be restored from the archive (a pack is missing)",
                          "old files of the archive do not expire (no proof)"));
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(VerdictTest, ANodeThatLeftAQuestionUnansweredDoesNotCount) {
  report(2).unanswered = {"damage"};
  EXPECT_THAT(Errors(), ElementsAre("node 2 has not reported on: damage"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, ADamagedReplicaDoesNotCount) {
  report(1).findings.emplace().damaged = {kTool};
  report(1).fenced = {kTool};
  EXPECT_THAT(Codes(), ElementsAre("replica_fenced", "replica_damaged"));
  EXPECT_THAT(Errors(), ElementsAre("node 1 has 1 fenced or damaged replicas"));
  EXPECT_THAT(MayStop(), ElementsAre(1));
}

TEST_F(VerdictTest, KeptPushesAndADisputedPruningAreErrorsButKeepNoNodeFromStopping) {
  report(1).findings = {.kept = {kTool}, .disputed = {kTool}};
  EXPECT_THAT(Codes(), ElementsAre("former_replica_kept", "pruning_disputed"));
  EXPECT_THAT(
      Errors(),
      ElementsAre(
          "node 1 keeps a former replica of partition 7 with pushes that the repository lacks",
          "node 1 cannot prune partition 7: a second check contradicts its plan"));
  EXPECT_THAT(MayStop(), ElementsAre(1, 2, 3));
}

TEST_F(VerdictTest, TheRemainingNodesMustReachEachOther) {
  report(1).faults.unreachable = std::vector{NodeId{2}};
  EXPECT_THAT(MayStop(), ElementsAre(1, 2));
}

TEST_F(VerdictTest, ANodeWithAFullDiskDoesNotCount) {
  report(2).spare_bytes = 0;
  EXPECT_THAT(Codes(), ElementsAre("disk_full"));
  EXPECT_THAT(Errors(), ElementsAre("node 2 has a full disk"));
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, ANodeWhoseDiskHangsDoesNotCount) {
  cluster_.nodes[0].sync_time = std::chrono::seconds(2);
  cluster_.nodes[1].sync_time = std::chrono::seconds(6);
  EXPECT_THAT(MayStop(), ElementsAre(2));
}

TEST_F(VerdictTest, ANodeThatHasAnnouncedItsStopDoesNotCount) {
  report(3).process.emplace().stopping = true;
  EXPECT_THAT(Errors(), ElementsAre("node 3 is stopping"));
  EXPECT_THAT(MayStop(), ElementsAre(3));
}

TEST_F(VerdictTest, ManyPartitionsMakeOneCondition) {
  partition().count = 900;
  Lose(NodeId{2});
  Lose(NodeId{3});
  cluster_.nodes[2].foreign = true;
  EXPECT_THAT(Codes(), ElementsAre("foreign_node", "partition_no_majority", "node_unreachable",
                                   "node_unreachable"));
  EXPECT_THAT(Errors(), Contains("the catalog and 900 more have no majority"));
}

TEST_F(VerdictTest, BlockedPortsAndFlappingLinksAreNamedAndDistanceIsNoCondition) {
  cluster_.nodes[0].handicaps = {{cluster::Handicap::kFar, "it is far"}};
  cluster_.nodes[0].links = {
      {.node = NodeId{2}, .losses = 2, .ports = {{"gRPC", "b:1", false}}},
      {.node = NodeId{3}, .losses = 4, .flapping = true, .ports = {{"HTTP", "c:1", true}}}};
  EXPECT_THAT(Codes(), ElementsAre("port_unreachable", "link_flapping"));
  EXPECT_THAT(Errors(),
              ElementsAre("node 1 does not reach the gRPC port b:1 of node 2",
                          "node 1 keeps losing contact with node 3 (4 times in five minutes)"));
}

TEST_F(VerdictTest, NamesTheNodesAndPartitionsWithErrors) {
  report(2).spare_bytes = 0;
  reports_.erase(NodeId{3});
  partition().leader = {};
  EXPECT_EQ(Members()["health"], Json::parse(R"({
      "healthy": false,
      "troubles": ["node 2 has a full disk", "node 3 does not answer", "tool has no leader"],
      "stops": "no node may be stopped without an outage",
      "tolerance": "Too few voters of the catalog are usable now.",
      "nodes": [{"id": 1, "answers": true, "troubles": [], "needed_by": "the catalog"},
                {"id": 2, "answers": true, "troubles": ["node 2 has a full disk"], "needed_by": "the catalog"},
                {"id": 3, "answers": false, "troubles": ["node 3 does not answer"], "needed_by": "the catalog"}],
      "partitions": [{"id": 7, "trouble": "no leader"}]})"));
}

TEST_F(VerdictTest, ANodeThatIsDownIsNotListedAsOneToStop) {
  Lose(NodeId{3});
  EXPECT_EQ(Members()["health"]["stops"], "no node may be stopped without an outage");
  EXPECT_THAT(MayStop(), ElementsAre(3));
  Replicate("aaaaa");
  Lose(NodeId{3});
  EXPECT_EQ(Members()["health"]["stops"], "one of these nodes may be stopped now: 1, 2, 4, 5");
}

TEST_F(VerdictTest, ARemovedNodeReportsOnlyThat) {
  cluster_.is_removed = true;
  Lose(NodeId{3});
  EXPECT_THAT(Codes(), ElementsAre("node_removed"));
}

TEST_F(VerdictTest, FormerVolumesReturnOneAtATime) {
  for (const std::size_t index : {1U, 2U}) {
    NodeDescription& former = cluster_.nodes[index];
    former.peer_address = "git" + std::to_string(former.id.value) + ":7081";
    NodeDescription successor = former;
    successor.id = NodeId{former.id.value + 2};
    former.alive = false;
    reports_.erase(former.id);
    cluster_.nodes.push_back(successor);
  }

  const std::vector<std::string> advice = Advice();

  EXPECT_THAT(advice, Contains(HasSubstr("there: return one former volume")));
  EXPECT_THAT(advice, Contains(HasSubstr("node 4 runs under its name git2:7081")));
  EXPECT_THAT(advice, Contains(HasSubstr("Return one volume at a time")));
}

TEST_F(VerdictTest, FiveReplicasAreMissedOnThreeNodes) {
  cluster_.replicas = 5;

  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("add nodes, or run `quorate cluster replicas 3`")));
  EXPECT_EQ(Judged().replicas_missing, 2U);
  EXPECT_EQ(Judged().majority, 2U);
}

TEST_F(VerdictTest, AFailedBackupIsReportedOnceWithItsNodes) {
  for (auto& [node, report] : reports_) {
    report.archive.emplace().failing.emplace_back("the archive", "no space");
  }
  reports_[NodeId{2}].archive->failing.emplace_back("art", "damaged");

  EXPECT_THAT(Advice(), ElementsAre("Not archived: the archive (no space; on nodes 1, 2, 3).",
                                    "Not archived: art (damaged; on node 2)."));
}

TEST_F(VerdictTest, AWholeClusterNeedsNobody) {
  EXPECT_THAT(Advice(), IsEmpty());
  EXPECT_TRUE(Judged().available);
  EXPECT_EQ(Judged().replicas_missing, 0U);
  EXPECT_EQ(Judged().replicas.size(), 3U);
  EXPECT_THAT(Codes(), IsEmpty());
}

TEST_F(VerdictTest, ALostNodeIsNamed) {
  Lose(NodeId{3});
  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("Not reachable: node 3.")));
  EXPECT_TRUE(Judged().available);
  EXPECT_EQ(Judged().replicas_missing, 1U);
}

TEST_F(VerdictTest, ALostMajorityComesFirst) {
  Lose(NodeId{2});
  Lose(NodeId{3});
  reports_[NodeId{1}].spare_bytes = 0;
  EXPECT_THAT(Advice(), ElementsAre(AllOf(HasSubstr("Most replicas of partitions 1 and 7"),
                                          HasSubstr("start nodes 2 and 3 again")),
                                    HasSubstr("Node 1 refuses pushes"),
                                    HasSubstr("--prune now`, add a node, delete a repository")));
  EXPECT_FALSE(Judged().available);
}

TEST_F(VerdictTest, NodesWithConditionsOfTheirOwnAreNamed) {
  reports_[NodeId{1}].joins = false;
  reports_[NodeId{2}].spare_bytes = 300 << 20;
  reports_[NodeId{3}].fenced = {PartitionId{7}, PartitionId{9}};
  EXPECT_THAT(Advice(),
              ElementsAre(HasSubstr("Node 3 does not serve its data of partitions 7 and 9"),
                          HasSubstr("Node 1 runs without --join"),
                          HasSubstr("Node 2 will refuse pushes after another 300 MiB")));
}

TEST_F(VerdictTest, AFencedDirectoryNeedsAPerson) {
  reports_[NodeId{3}].fenced = {kMetaPartition};
  EXPECT_THAT(Advice(), Contains(HasSubstr("`quorate cluster remove-node 3`")));
}

TEST_F(VerdictTest, ANodeThatStandsAloneNeedsNoJoin) {
  cluster_.nodes.resize(1);
  cluster_.partitions.front().voters = {NodeId{1}};
  partition().voters = {NodeId{1}};
  reports_ = {
      {NodeId{1},
       {.groups = {}, .copies = {}, .fenced = {}, .spare_bytes = kAmpleSpace, .joins = false}}};
  EXPECT_THAT(Advice(), IsEmpty());
  EXPECT_EQ(Judged().replicas_missing, 0U);
}

TEST_F(VerdictTest, ACutLinkIsNotTakenForALostNode) {
  Lose(NodeId{3});
  reports_[NodeId{1}].faults.unreachable = std::vector{NodeId{3}};
  reports_[NodeId{2}].faults.unreachable.emplace();
  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("Node 1 does not reach node 3")));

  reports_[NodeId{2}].faults.unreachable = std::vector{NodeId{3}};
  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("Not reachable: node 3")));
}

TEST_F(VerdictTest, AReadReplicaIsNoThirdNodeAndNeedsNoArchive) {
  cluster_.nodes.back().read_replica = true;
  cluster_.partitions.front().voters = {NodeId{1}};
  partition().voters = {NodeId{1}};
  reports_[NodeId{1}].archive = reports_[NodeId{2}].archive = ArchiveDescription();
  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("Two nodes tolerate no failure")));
  EXPECT_EQ(Judged().replicas_missing, 0U);
}

TEST_F(VerdictTest, AnAbsentReadReplicaIsNamed) {
  cluster_.nodes.push_back(
      {.id = NodeId{4}, .http_address = "", .peer_address = "", .read_replica = true});
  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("Node 4, a read replica, is not reachable")));
}

TEST_F(VerdictTest, LeaderZonesWithoutANodeAreReported) {
  for (NodeDescription& node : cluster_.nodes) {
    node.outside_leader_zones = true;
  }
  EXPECT_THAT(Advice(), ElementsAre(HasSubstr("cluster.leader_zones")));
}

}  // namespace
}  // namespace quorate::health
