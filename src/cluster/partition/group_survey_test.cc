#include "cluster/partition/group_survey.h"

#include <gtest/gtest.h>

#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};
constexpr NodeId kThree{3};
constexpr NodeId kFour{4};

TEST(GroupSurveyTest, AGroupWithoutAMajorityKeepsItsNodes) {
  const SurveyedGroup report{.partition = PartitionId{7}, .voters = {kOne, kTwo, kThree}};
  EXPECT_TRUE(CheckCanLose(report, "repository a", kThree, {kOne, kTwo, kFour}));
  EXPECT_TRUE(CheckCanLose(report, "repository a", kFour, {kOne}));

  const Status refused = CheckCanLose(report, "repository a", kThree, {kOne, kFour});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), Code::kConflict);
  EXPECT_EQ(refused.error().message(),
            "repository a has no majority: of its voters 1, 2 and 3, 1 can be "
            "reached. Without node 3 it may never have one again");
}

TEST(GroupSurveyTest, AVoterThatLeavesCountsUntilTheJointConfigurationEnds) {
  consensus::ConfState members;
  members.voters = {FirstReplicaId(kOne), FirstReplicaId(kThree), FirstReplicaId(kFour)};
  members.voters_outgoing = {FirstReplicaId(kOne), FirstReplicaId(kTwo), FirstReplicaId(kThree)};
  EXPECT_EQ(DecidingNodes(members), (std::vector{kOne, kThree, kFour, kTwo}));

  members.voters_outgoing.clear();
  EXPECT_EQ(DecidingNodes(members), (std::vector{kOne, kThree, kFour}));
}

TEST(GroupSurveyTest, TheLatestReportHasTheMembers) {
  Groups groups;
  MergeReports({{.partition = PartitionId{7}, .voters = {kOne, kTwo, kThree}, .known_at = Lsn{5}}},
               groups);
  MergeReports({{.partition = PartitionId{7},
                 .voters = {kOne, kTwo, kFour},
                 .leader = kTwo,
                 .known_at = Lsn{9}}},
               groups);
  MergeReports({{.partition = PartitionId{7}, .voters = {kThree}, .known_at = Lsn{6}}}, groups);
  const SurveyedGroup& group = groups[PartitionId{7}];
  EXPECT_TRUE(group.HasMember(kFour));
  EXPECT_FALSE(group.HasMember(kThree));
  EXPECT_EQ(group.leader, kTwo);
}

TEST(GroupSurveyTest, ANewReplicaWithoutDataDoesNotHideTheSize) {
  constexpr PartitionId kId{2};
  Groups groups;
  MergeReports({{.partition = kId, .voters = {NodeId{1}}, .bytes = 9, .shared = 7}}, groups);
  MergeReports({{.partition = kId, .voters = {NodeId{2}}, .known_at = Lsn{5}}}, groups);
  EXPECT_EQ(groups.at(kId).bytes, 9U);
  EXPECT_EQ(groups.at(kId).shared, 7U);
}

TEST(GroupChangeLogTest, AReaderGetsEachChangeOrLearnsOfTheGap) {
  const PartitionId first{2};
  const PartitionId second{3};
  GroupChangeLog log(/*run=*/1);
  log.Add({first});
  const ChangeCursor cursor = log.Read({}).cursor;
  log.Add({second});
  EXPECT_EQ(log.Read(cursor).partitions, std::set{second});
  EXPECT_EQ(log.Read(cursor).partitions, std::set{second}) << "the answer may have been lost";

  GroupChangeLog restarted(/*run=*/2);
  restarted.Add({first});
  EXPECT_EQ(restarted.Read(cursor).partitions, std::set{first});

  log.Add(std::vector(ChangeJournal::kKept, PartitionId{4}));
  const ChangedGroups gap = log.Read(cursor);
  EXPECT_EQ(gap.partitions, std::nullopt);
  log.Add({second});
  EXPECT_EQ(log.Read(gap.cursor).partitions, std::set{second});
}

}  // namespace
}  // namespace quorate::cluster
