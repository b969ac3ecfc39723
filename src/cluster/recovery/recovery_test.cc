#include "cluster/recovery/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cctype>
#include <span>

#include "cluster/recovery/recovery_result.h"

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
  EXPECT_THAT(WhyNot({damaged}), HasSubstr("catalog"));
}

// Each letter is a transaction, from LSN 6 on, and a dot an entry without one. Capitals are not known to be committed.
void SetLog(ReplicaSummary& replica, std::uint64_t term, std::string_view log) {
  replica.last = {.lsn = Lsn{5}, .term = Term{term}};
  replica.history = {};
  replica.applied = {};
  for (const char entry : log) {
    replica.last.lsn = replica.last.lsn.Next();
    if (entry != '.') {
      replica.history.marks.push_back(
          {.lsn = replica.last.lsn, .hash = static_cast<std::uint32_t>(std::tolower(entry))});
    }
    if (std::islower(entry) != 0) {
      replica.applied = replica.history.committed = replica.last.lsn;
    }
  }
}

// Node 4 is a read replica.
NodeSummary Compared(std::uint64_t node, std::uint64_t term, std::string_view log,
                     std::string_view catalog = "a") {
  NodeSummary summary = Detailed(Survivor(node, 1, 1));
  summary.compared = true;
  summary.nodes.push_back(
      {.node = NodeId{4}, .incarnation = 4, .address = "a", .read_replica = true});
  summary.repositories[0].identity = summary.replicas[1].identity = 1;
  SetLog(summary.replicas[0], 1, catalog);
  SetLog(summary.replicas[1], term, log);
  return summary;
}

NodeSummary Sound(std::uint64_t node, std::string_view log, std::uint64_t voters = 3) {
  NodeSummary summary = Compared(node, 3, log);
  summary.knows_damage = true;
  for (std::uint64_t more = 4; more <= voters; ++more) {
    summary.replicas[1].voters.push_back(ReplicaId{10 + more});
  }
  return summary;
}

NodeSummary Rotten(NodeSummary summary) {
  summary.replicas[1].fenced = summary.replicas[1].serves_damaged = true;
  return summary;
}

TEST(RecoveryTest, AnIntactReplicaContinuesAlthoughADamagedOneIsAhead) {
  const RecoveryPlan plan = PlanRecovery({Rotten(Sound(1, "abc", 5)), Sound(2, "a", 5)}).value();

  const RecoveryPlan::Group& group = plan.groups[1];
  EXPECT_EQ(group.from, NodeId{2});
  EXPECT_FALSE(group.complete);
  EXPECT_EQ(group.damaged, std::vector{NodeId{1}});
  EXPECT_EQ(group.intact, std::vector{NodeId{2}});
  EXPECT_EQ(group.passed_over.value_or(RecoveryPlan::History()).last.lsn, Lsn{8});
  ASSERT_EQ(plan.set_aside.size(), 1U);
  EXPECT_EQ(plan.set_aside[0].nodes, std::vector{NodeId{1}});
}

TEST(RecoveryTest, AMajorityWithAnIntactVoterLosesNothingToDamage) {
  const RecoveryPlan plan = PlanRecovery({Rotten(Sound(1, "abc")), Sound(2, "a")}).value();

  EXPECT_TRUE(plan.groups[1].untouched && plan.groups[1].complete);
  EXPECT_FALSE(plan.groups[1].impaired);
  EXPECT_EQ(plan.groups[1].damaged, std::vector{NodeId{1}});
  EXPECT_TRUE(plan.set_aside.empty());
}

TEST(RecoveryTest, WithoutAnIntactReplicaDamagedOnesKeepTheirGroup) {
  const RecoveryPlan::Group group =
      PlanRecovery({Rotten(Sound(1, "ab")), Rotten(Sound(2, "ab"))})->groups[1];

  EXPECT_TRUE(group.untouched);
  EXPECT_FALSE(group.impaired) << "a recovery would not help";
  EXPECT_EQ(group.damaged, (std::vector{NodeId{1}, NodeId{2}}));
  EXPECT_TRUE(group.intact.empty());
}

TEST(RecoveryTest, ASecondRecoveryReturnsToAnIntactReplicaThatWasSetAside) {
  NodeSummary chosen = Rotten(Sound(1, "ab."));
  chosen.replicas[1].voters = {ReplicaId{1}};
  NodeSummary former = Sound(2, "ab");
  former.replicas[1].set_aside = true;

  const RecoveryPlan::Group group = PlanRecovery({chosen, former})->groups[1];

  EXPECT_TRUE(group.impaired);
  EXPECT_EQ(group.from, NodeId{2});
  EXPECT_FALSE(group.passed_over);
}

TEST(RecoveryTest, ASuspicionDecidesOnlyBetweenEqualLogs) {
  NodeSummary suspect = Sound(1, "ab", 5);
  suspect.replicas[1].suspected = true;

  EXPECT_EQ(PlanRecovery({suspect, Sound(2, "ab", 5)})->groups[1].from, NodeId{2});
  EXPECT_EQ(PlanRecovery({suspect, Sound(2, "a", 5)})->groups[1].from, NodeId{1});
}

TEST(RecoveryTest, BesideAnEarlierReleaseKnownDamageCountsAsAFence) {
  const RecoveryPlan::Group group =
      PlanRecovery({Rotten(Sound(1, "ab")), Compared(2, 3, "ab")})->groups[1];

  EXPECT_EQ(group.from, NodeId{2});
  EXPECT_FALSE(group.untouched) << "that release makes the same plan";
}

NodeSummary With(NodeSummary summary, std::uint64_t partition, const std::string& name) {
  const std::uint64_t identity = DigestOfIdentity({}, name);
  summary.repositories.push_back(
      {.partition = PartitionId{partition}, .name = name, .identity = identity});
  ReplicaSummary& replica =
      summary.replicas.emplace_back(Replica(PartitionId{partition}, summary.node.value, 1, 1));
  replica.identity = identity;
  SetLog(replica, 1, name);
  return summary;
}

std::vector<std::string> ListSetAside(const RecoveryPlan& plan) {
  std::vector<std::string> all;
  for (const RecoveryPlan::SetAside& aside : plan.set_aside) {
    for (const NodeId node : aside.nodes) {
      all.push_back(std::to_string(node.value) + " " + aside.repository);
    }
  }
  return all;
}

TEST(RecoveryTest, WhatRaftLeavesNeedsNoChoice) {
  for (const auto& [term, log] :
       {std::pair(3U, "a"), {3U, "aB"}, {2U, "aB"}, {2U, "a..."}, {2U, ""}}) {
    const RecoveryPlan plan = PlanRecovery({Compared(1, term, log), Compared(2, 3, "abC")}).value();
    EXPECT_TRUE(plan.forks.empty() && plan.set_aside.empty()) << log;
    EXPECT_EQ(plan.groups[1].from, NodeId{2}) << log;
    EXPECT_TRUE(plan.groups[1].untouched && plan.groups[1].complete) << log;
    EXPECT_EQ(plan.groups[1].newest.lsn, Lsn{7}) << "the group may still drop its last entry";
  }
}

TEST(RecoveryTest, APushThatALaterTermLacksIsSetAsideWithoutAChoice) {
  for (const char* restored : {"a.", "a.x"}) {
    for (const std::uint64_t newer : {3U, 4U}) {
      const RecoveryPlan plan = PlanRecovery({Compared(1, 9, restored), Compared(2, 9, restored),
                                              Compared(newer, 3, "aB")})
                                    .value();
      EXPECT_TRUE(plan.forks.empty());
      EXPECT_EQ(plan.groups[1].from, NodeId{1});
      EXPECT_THAT(ListSetAside(plan), testing::ElementsAre(std::to_string(newer) + " project"));
      EXPECT_FALSE(plan.groups[1].untouched || plan.groups[1].complete);
    }
  }
}

TEST(RecoveryTest, ALearnerWithTheElectionsOfAnotherHistoryIsCopiedAgain) {
  const auto is_untouched = [](const char* log, const char* catalog) {
    return PlanRecovery({Compared(1, 3, "ab.", "ax"), Compared(2, 3, "ab.", "ax"),
                         Compared(4, 3, log, catalog)},
                        {{.repository = {}, .node = NodeId{1}}})
        .value()
        .groups[1]
        .untouched;
  };
  EXPECT_FALSE(is_untouched("a.", "ay"));
  EXPECT_TRUE(is_untouched("ab.", "ay"));
  EXPECT_TRUE(is_untouched("a", "a")) << "it only lags";
}

TEST(RecoveryTest, AMajorityFromSnapshotsDoesNotKeepItsGroup) {
  // The voters have only had elections since.
  for (const auto& [term, log] : {std::pair(3U, "a"), {9U, "a..."}}) {
    for (const std::uint64_t newer : {3U, 4U}) {
      const RecoveryPlan plan =
          PlanRecovery({Compared(1, term, log), Compared(2, term, log), Compared(newer, 3, "ab")})
              .value();
      EXPECT_TRUE(plan.forks.empty() && plan.set_aside.empty());
      EXPECT_EQ(plan.groups[1].from, NodeId{newer});
      EXPECT_FALSE(plan.groups[1].untouched) << "the two would elect one of them";
      EXPECT_FALSE(plan.groups[1].complete) << "they may have forgotten more";
    }
  }
}

TEST(RecoveryTest, VotersThatWentBackInOneGroupPromiseNothingForAnother) {
  const RecoveryPlan plan =
      PlanRecovery({With(Compared(1, 3, "a"), 9, "other"), With(Compared(2, 3, "a"), 9, "other"),
                    Compared(4, 3, "ab")})
          .value();
  ASSERT_EQ(plan.groups.back().repository, "other");
  EXPECT_FALSE(plan.groups.back().complete);
}

TEST(RecoveryTest, AReplicaThatIsTooFarBehindToCompareIsNotLeftToItsGroup) {
  std::vector<NodeSummary> survivors = {Compared(1, 3, "abcdef"), Compared(2, 3, "abcdef"),
                                        Compared(4, 3, "ax")};
  for (NodeSummary& voter : std::span(survivors).first(2)) {
    ReplicaHistory& history = voter.replicas[1].history;
    history.marks.erase(history.marks.begin() + 1);
    history.complete_from = Lsn{8};
  }
  const RecoveryPlan plan = PlanRecovery(survivors).value();
  EXPECT_TRUE(plan.forks.empty());
  EXPECT_FALSE(plan.groups[1].untouched) << "its leader would replace it without a comparison";
  EXPECT_FALSE(plan.groups[1].complete);
  EXPECT_TRUE(plan.set_aside.empty());

  survivors[2].replicas[1].applied = Lsn{6};
  EXPECT_THAT(ListSetAside(PlanRecovery(survivors).value()), testing::ElementsAre("4 project"))
      << "the later comparison would miss its last push";
}

TEST(RecoveryTest, OnlyALearnerHasTheChosenLog) {
  const RecoveryPlan::Group group =
      PlanRecovery({Compared(1, 3, "a"), Compared(2, 3, "a"), Compared(4, 3, "aB")})->groups[1];
  EXPECT_EQ(group.from, NodeId{4});
  EXPECT_FALSE(group.untouched);
  EXPECT_TRUE(group.complete);
}

TEST(RecoveryTest, TwoHistoriesNeedAChoiceWhateverTheirNumbers) {
  for (const auto& [term, log] : {std::pair(3U, "ax"), {3U, "aX"}, {2U, "axyz"}, {9U, "a.X"}}) {
    const std::vector survivors = {Compared(1, 3, "ab"), Compared(2, 3, "a"),
                                   Compared(4, term, log)};
    const RecoveryPlan open = PlanRecovery(survivors).value();
    ASSERT_NE(open.FindOpenFork(), nullptr) << log;
    EXPECT_THAT(open.CheckDecided().error().message(), HasSubstr("histories\""));
    EXPECT_EQ(open.forks[0].histories[0].nodes, std::vector{NodeId{1}});
    EXPECT_EQ(open.forks[0].histories[1].nodes, std::vector{NodeId{4}});
    EXPECT_FALSE(PlanRecovery(survivors, {{.node = NodeId{2}}})->CheckDecided())
        << "it has neither";

    const RecoveryPlan plan = PlanRecovery(survivors, {{.node = NodeId{1}}}).value();
    EXPECT_TRUE(plan.CheckDecided());
    EXPECT_EQ(plan.groups[1].from, NodeId{1});
    EXPECT_FALSE(plan.groups[1].untouched || plan.groups[1].complete);
    EXPECT_THAT(ListSetAside(plan), testing::ElementsAre("4 project"));
  }
}

TEST(RecoveryTest, APartitionWithTwoRepositoriesServesThatOfTheChosenCatalog) {
  const std::vector survivors = {With(With(Compared(1, 3, "a", "ab"), 3, "first"), 4, "second"),
                                 With(Compared(4, 3, "ab", "ax"), 3, "old")};
  const RecoveryPlan open = PlanRecovery(survivors).value();
  ASSERT_EQ(open.forks.size(), 1U);
  EXPECT_THAT(open.forks[0].histories[0].repositories, testing::ElementsAre("first", "second"));
  EXPECT_THAT(open.forks[0].histories[1].repositories, testing::ElementsAre("old"));

  const RecoveryPlan old = PlanRecovery(survivors, {{.node = NodeId{4}}}).value();
  ASSERT_EQ(old.groups.size(), 3U);
  EXPECT_EQ(old.groups[2].from, NodeId{4}) << "the longer log is that of another repository";
  EXPECT_THAT(ListSetAside(old), testing::ElementsAre("1 ", "1 first", "1 second"));
  EXPECT_EQ(old.next_partition, PartitionId{5});

  const RecoveryPlan young = PlanRecovery(survivors, {{.node = NodeId{1}}}).value();
  EXPECT_EQ(young.groups[1].from, NodeId{4}) << "a repository with one history loses nothing";
  EXPECT_THAT(ListSetAside(young), testing::ElementsAre("4 ", "4 old"));
}

TEST(RecoveryTest, AChoiceForOneRepositoryPrecedesTheOthers) {
  const std::vector survivors = {Compared(1, 3, "ab", "ab"), Compared(2, 3, "ax", "ax")};
  const auto plan = [&survivors](const char* second) {
    return PlanRecovery(survivors, {{.node = NodeId{1}}, HistoryChoice::Parse(second).value()});
  };
  EXPECT_EQ(plan("project=2")->groups[0].from, NodeId{1});
  EXPECT_EQ(plan("project=2")->groups[1].from, NodeId{2});
  EXPECT_EQ(plan("2")->groups[1].from, NodeId{1});
  EXPECT_FALSE(plan("projekt=2"));
  EXPECT_FALSE(plan("3"));
  for (const char* bad : {"", "=1", "project=", "project", "1,2", "-1"}) {
    EXPECT_FALSE(HistoryChoice::Parse(bad)) << bad;
  }
}

TEST(RecoveryTest, TheRemediesNameTheCommandThatEndsTheirConditions) {
  Conditions conditions;
  CheckRecovery({.set_aside = {{kProject, "project", "folder", true}},
                 .differences = {{kProject, "project", "is missing"}}},
                NodeId{1}, conditions);

  ASSERT_EQ(conditions.size(), 2U);
  for (const Condition& one : conditions) {
    EXPECT_THAT(one.remedy, HasSubstr("`quorate cluster discard`")) << one.code;
  }
}

TEST(RecoveryTest, BesideAnEarlierReleaseThePlanIsThatOfTheEarlierRelease) {
  std::vector survivors = {Compared(1, 3, "ab"), Compared(2, 3, "ab"), Compared(4, 3, "abc")};
  survivors[1].compared = false;
  const RecoveryPlan plan = PlanRecovery(survivors).value();
  EXPECT_EQ(plan.uncompared, std::vector{NodeId{2}});
  EXPECT_TRUE(plan.groups[1].untouched && plan.CheckDecided());

  SetLog(survivors[2].replicas[1], 3, "ax");
  EXPECT_THAT(PlanRecovery(survivors)->CheckDecided().error().message(), HasSubstr("Upgrade"));
  EXPECT_FALSE(PlanRecovery(survivors, {{.node = NodeId{1}}}));
}

}  // namespace
}  // namespace quorate::cluster
