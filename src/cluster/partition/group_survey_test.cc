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

}  // namespace
}  // namespace quorate::cluster
