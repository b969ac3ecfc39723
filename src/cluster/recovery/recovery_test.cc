#include "cluster/recovery/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::cluster {
namespace {

using ::testing::HasSubstr;

constexpr PartitionId kProject{2};

ReplicaSummary Replica(PartitionId partition, std::uint64_t id, std::uint64_t term,
                       std::uint64_t lsn) {
  return {.partition = partition,
          .replica = ReplicaId{id},
          .last = {.lsn = Lsn{lsn}, .term = Term{term}},
          .voters = {ReplicaId{1}, ReplicaId{2}, ReplicaId{3}},
          .damage = ""};
}

// Of a cluster of three nodes with one repository. Node N has replica N.
NodeSummary Survivor(std::uint64_t node, std::uint64_t term, std::uint64_t lsn) {
  NodeSummary summary{
      .cluster = "c",
      .node = NodeId{node},
      .incarnation = node,
      .replicas = {Replica(kMetaPartition, node, 1, 10 - node), Replica(kProject, node, term, lsn)},
      .nodes = {},
      .repositories = {{.partition = kProject, .name = "project"}}};
  for (std::uint64_t id = 1; id <= 3; ++id) {
    summary.nodes.push_back({.node = NodeId{id}, .incarnation = id, .address = "a"});
  }
  return summary;
}

std::string WhyNot(const std::vector<NodeSummary>& survivors) {
  const Result<RecoveryPlan> plan = PlanRecovery(survivors);
  return plan ? "" : plan.error().message();
}

TEST(RecoveryTest, OneSurvivorKeepsWhatItHas) {
  const RecoveryPlan plan = PlanRecovery({Survivor(2, 3, 20)}).value();

  EXPECT_EQ(plan.abandoned, (std::vector{NodeId{1}, NodeId{3}}));
  ASSERT_EQ(plan.groups.size(), 2U);
  EXPECT_EQ(plan.groups[1].repository, "project");
  EXPECT_EQ(plan.groups[1].from, NodeId{2});
  EXPECT_FALSE(plan.groups[1].complete) << "the other two may have acknowledged more";
}

TEST(RecoveryTest, ALaterTermCountsMoreThanALongerLog) {
  const NodeSummary longer = Survivor(2, 3, 20);
  const NodeSummary later = Survivor(3, 4, 19);

  for (const auto& survivors : {std::vector{longer, later}, std::vector{later, longer}}) {
    const RecoveryPlan plan = PlanRecovery(survivors).value();
    EXPECT_EQ(plan.groups[0].from, NodeId{2});
    EXPECT_EQ(plan.groups[1].from, NodeId{3});
    EXPECT_TRUE(plan.groups[1].complete) << "two of three have survived";
  }
}

TEST(RecoveryTest, DamagedReplicasAreNotChosen) {
  NodeSummary damaged = Survivor(2, 4, 20);
  damaged.replicas[1].damage = "a gap";

  const RecoveryPlan both = PlanRecovery({damaged, Survivor(3, 3, 10)}).value();
  EXPECT_EQ(both.groups[1].from, NodeId{3});
  EXPECT_FALSE(both.groups[1].complete);

  const RecoveryPlan alone = PlanRecovery({damaged}).value();
  EXPECT_EQ(alone.groups[1].from, NodeId{}) << "the repository is lost";
}

TEST(RecoveryTest, ARepositoryThatTheDirectoryDoesNotListYetIsKept) {
  NodeSummary survivor = Survivor(2, 3, 20);
  survivor.repositories.clear();
  const RecoveryPlan plan = PlanRecovery({survivor}).value();
  ASSERT_EQ(plan.groups.size(), 2U);
  EXPECT_EQ(plan.groups[1].partition, kProject);
  EXPECT_EQ(plan.groups[1].from, NodeId{2});
}

NodeSummary Detailed(NodeSummary summary) {
  summary.detailed = true;
  return summary;
}

TEST(RecoveryTest, AGroupWithAMajorityIsUntouchedUnlessAnEarlierReleaseTakesPart) {
  const NodeSummary second = Detailed(Survivor(2, 3, 20));
  const RecoveryPlan plan = PlanRecovery({second, Detailed(Survivor(3, 3, 20))}).value();
  EXPECT_FALSE(plan.groups[0].untouched) << "the directory begins anew";
  EXPECT_TRUE(plan.groups[1].untouched);
  EXPECT_FALSE(PlanRecovery({second, Survivor(3, 3, 20)})->groups[1].untouched);
}

TEST(RecoveryTest, AnIntactReplicaIsPreferred) {
  NodeSummary first = Detailed(Survivor(1, 3, 20));
  NodeSummary second = Detailed(Survivor(2, 3, 20));
  second.replicas[1].applied = Lsn{20};
  EXPECT_EQ(PlanRecovery({first, second})->groups[1].from, NodeId{2}) << "it has applied more";

  first.replicas[1].fenced = true;
  first.replicas[1].last.lsn = Lsn{21};
  const RecoveryPlan::Group group = PlanRecovery({first, second})->groups[1];
  EXPECT_EQ(group.from, NodeId{2});
  EXPECT_TRUE(group.impaired);
  EXPECT_FALSE(group.complete) << "the fenced one may have acknowledged its last entry";
}

TEST(RecoveryTest, OldCopiesMakeNoMajority) {
  NodeSummary old = Detailed(Survivor(1, 3, 20));
  old.replicas[1].set_aside = true;
  const RecoveryPlan::Group group = PlanRecovery({old, Detailed(Survivor(2, 3, 20))})->groups[1];
  EXPECT_EQ(group.from, NodeId{2});
  EXPECT_FALSE(group.complete);
  EXPECT_FALSE(group.untouched);
}

TEST(RecoveryTest, RefusesSummariesThatDoNotFit) {
  NodeSummary foreign = Survivor(3, 3, 10);
  foreign.cluster = "d";
  EXPECT_THAT(WhyNot({Survivor(2, 3, 10), foreign}), HasSubstr("different clusters"));
  EXPECT_THAT(WhyNot({Survivor(2, 3, 10), Survivor(2, 3, 10)}), HasSubstr("twice"));

  NodeSummary removed = Survivor(3, 3, 10);
  removed.incarnation = 99;
  EXPECT_THAT(WhyNot({Survivor(2, 3, 10), removed}), HasSubstr("Omit it"));

  NodeSummary damaged = Survivor(2, 3, 10);
  damaged.replicas[0].damage = "unreadable";
  EXPECT_THAT(WhyNot({damaged}), HasSubstr("directory"));
}

}  // namespace
}  // namespace quorate::cluster
