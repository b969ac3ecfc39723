#include "cluster/placement/group_plan.h"

#include <gtest/gtest.h>

#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

// Nodes 1 to 3 vote, and node 4 is a read replica.
class GroupPlanTest : public ::testing::Test {
 protected:
  using Kind = consensus::ConfChangeKind;

  GroupPlanTest() {
    group_.members.voters = {On(1), On(2), On(3)};
    nodes_.usable = NodesOf(group_.members.voters);
    nodes_.read_replicas = {{.node = NodeId{4}, .hold = {"team/"}}};
  }

  static ReplicaId On(std::uint64_t node) { return FirstReplicaId(NodeId{node}); }
  static bool ChangesOnlyTheReader(const std::optional<consensus::ConfChange>& change, Kind kind) {
    return change && change->changes.size() == 1 && change->changes.front().kind == kind &&
           NodeOf(change->changes.front().replica) == NodeId{4};
  }
  void AddReader(Lsn matched) {
    group_.members.learners.push_back(On(4));
    consensus::PeerProgress& peer = group_.progress.emplace_back();
    peer.id = On(4);
    peer.matched = matched;
    peer.recent_active = peer.learner = true;
  }
  GroupPlan Plan(const std::optional<std::string>& name = "team/tool") const {
    return PlanGroup(group_, name, nodes_);
  }

  GroupState group_{.partition = PartitionId{2}, .leader = On(1), .last = Lsn{1000}};
  NodesForReplicas nodes_;
};

TEST_F(GroupPlanTest, AReadReplicaLearnsWhatItsPrefixesCoverAndTheCatalog) {
  EXPECT_TRUE(ChangesOnlyTheReader(Plan().addition, Kind::kAddLearner));
  EXPECT_TRUE(Plan().members.complete);
  EXPECT_FALSE(Plan("teams/tool").addition);
  EXPECT_FALSE(Plan(std::nullopt).addition);
  group_.partition = kMetaPartition;
  EXPECT_TRUE(Plan(std::nullopt).addition);
}

TEST_F(GroupPlanTest, ItLosesWhatIsRenamedAway) {
  AddReader(group_.last);
  EXPECT_FALSE(Plan().members.change);
  EXPECT_FALSE(Plan(std::nullopt).members.change);
  EXPECT_TRUE(ChangesOnlyTheReader(Plan("other/tool").members.change, Kind::kRemove));
}

TEST_F(GroupPlanTest, ItTakesNoVoteOfALostNode) {
  AddReader(group_.last);
  nodes_.usable = {NodeId{1}, NodeId{2}, NodeId{5}};
  nodes_.gone = {NodeId{3}};
  const auto steps = Plan().members.change.value_or(consensus::ConfChange()).changes;
  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(NodeOf(steps.front().replica), NodeId{5});
}

TEST_F(GroupPlanTest, NoGroupWaitsForOneThatIsAway) {
  AddReader(Lsn{});
  EXPECT_EQ(Plan().feed, Feed::kCopy);
  nodes_.read_replicas.front().state = ReadReplica::State::kKeeps;
  EXPECT_EQ(Plan().feed, Feed::kNothing);
  EXPECT_TRUE(Plan().members.complete);
}

TEST_F(GroupPlanTest, AfterARecoveryItGivesUpItsVoteAndKeepsItsCopy) {
  group_.members.voters = {On(1), On(4)};
  nodes_.usable = {NodeId{1}};
  EXPECT_TRUE(ChangesOnlyTheReader(Plan().members.change, Kind::kAddLearner));
  group_.leader = On(4);
  EXPECT_TRUE(Plan().members.hand_over);
}

}  // namespace
}  // namespace quorate::cluster
