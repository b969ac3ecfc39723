#include "cluster/placement/member_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

NodesForReplicas Nodes(std::uint64_t count) {
  NodesForReplicas nodes;
  for (std::uint64_t id = 1; id <= count; ++id) {
    nodes.usable.push_back(NodeId{id});
  }
  return nodes;
}

// A group that begins on node 1, and whose members have the whole log unless a test says otherwise.
class MemberPlanTest : public ::testing::Test {
 protected:
  // Takes steps until there is none. Leadership moves when the plan asks for it.
  MemberPlan Settle(std::uint64_t count) { return Settle(Nodes(count)); }
  MemberPlan Settle(const NodesForReplicas& nodes) {
    group_.may_lead = may_lead_.value_or(nodes.usable);
    MemberPlan plan = PlanMembers(group_, nodes);
    for (; (plan.change || plan.hand_over) && steps_ < 50; plan = PlanMembers(group_, nodes)) {
      ++steps_;
      if (plan.hand_over) {
        group_.leader = ChooseNextLeader(group_, group_.may_lead).value_or(group_.leader);
        continue;
      }
      for (const auto& change : plan.change->changes) {
        Apply(change);
      }
      group_.last = Lsn{group_.last.value + 1};
      had_even_voters_ = had_even_voters_ || group_.members.voters.size() % 2 == 0;
    }
    EXPECT_LT(steps_, 50) << "it never ends";
    return plan;
  }

  void Apply(const consensus::ConfChange::Single& change) {
    std::erase(group_.members.voters, change.replica);
    std::erase(group_.members.learners, change.replica);
    for (consensus::PeerProgress& peer : group_.progress) {
      peer.learner = peer.learner && peer.id != change.replica;
    }
    if (change.kind == consensus::ConfChangeKind::kAddVoter) {
      group_.members.voters.push_back(change.replica);
    } else if (change.kind == consensus::ConfChangeKind::kAddLearner) {
      group_.members.learners.push_back(change.replica);
      std::erase_if(group_.progress, [&](const auto& peer) { return peer.id == change.replica; });
      consensus::PeerProgress& peer = group_.progress.emplace_back();
      peer.id = change.replica;
      peer.matched = copied_ ? group_.last : Lsn{};
      peer.state = consensus::ProgressState::kReplicate;
      peer.recent_active = true;
      peer.learner = true;
    } else {
      EXPECT_NE(change.replica, group_.leader) << "a leader cannot remove itself";
      std::erase_if(group_.progress, [&](const auto& peer) { return peer.id == change.replica; });
    }
  }

  std::vector<NodeId> Voters() const {
    std::vector<NodeId> nodes = NodesOf(group_.members.voters);
    std::ranges::sort(nodes);
    return nodes;
  }

  static GroupState OnNodeOne(PartitionId partition) {
    GroupState group{.partition = partition, .leader = FirstReplicaId(NodeId{1})};
    group.members.voters = {group.leader};
    group.last = Lsn{1000};
    return group;
  }

  GroupState group_ = OnNodeOne(PartitionId{7});
  bool copied_ = true;
  std::optional<std::vector<NodeId>> may_lead_;  // By default the usable nodes.
  int steps_ = 0;
  bool had_even_voters_ = false;  // Then a split of the network can leave no side a majority.
};

TEST_F(MemberPlanTest, ASuccessorTakesAnotherVoteOnlyIfTheGroupWouldStayShort) {
  Settle(3);
  NodesForReplicas nodes{.usable = {NodeId{1}, NodeId{2}, NodeId{5}},
                         .leaving = {NodeId{3}},
                         .gone = {NodeId{4}},
                         .namesakes = {{NodeId{5}, {NodeId{4}}}}};
  EXPECT_NE(Settle(nodes).waits_for.find("takeover"), std::string::npos);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{3}}));

  nodes.gone.push_back(NodeId{3});
  nodes.leaving.clear();
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{5}}));
}

// Nodes 6 and 7 take over from 2 and 4. Without the vote on node 7, the return of node 2 would stop the group.
TEST_F(MemberPlanTest, TakeoversCanBeUndoneInTurnIfTheSuccessorsAreAMajority) {
  Settle(3);
  const auto run = [this](NodeId one, NodeId other, std::vector<NodeId> gone) {
    const NodesForReplicas nodes{.usable = {NodeId{1}, one, other},
                                 .leaving = {},
                                 .gone = std::move(gone),
                                 .namesakes = {{NodeId{2}, {NodeId{6}}},
                                               {NodeId{6}, {NodeId{2}}},
                                               {NodeId{4}, {NodeId{7}}},
                                               {NodeId{7}, {NodeId{4}}}}};
    const auto runs = [&nodes](NodeId node) { return std::ranges::count(nodes.usable, node) > 0; };
    EXPECT_EQ(std::ranges::count_if(Voters(), runs), 2);
    EXPECT_TRUE(Settle(nodes).complete);
    EXPECT_EQ(Voters(), nodes.usable);
  };
  run(NodeId{3}, NodeId{6}, {NodeId{2}, NodeId{4}});
  run(NodeId{6}, NodeId{7}, {NodeId{2}, NodeId{3}, NodeId{4}});

  run(NodeId{2}, NodeId{7}, {NodeId{3}, NodeId{4}, NodeId{6}});
  run(NodeId{2}, NodeId{4}, {NodeId{3}, NodeId{6}, NodeId{7}});
}

TEST_F(MemberPlanTest, FewerReplicasLeaveTheSuccessorsFirst) {
  NodesForReplicas nodes = Nodes(5);
  for (std::uint64_t successor = 2; successor < 5; ++successor) {
    nodes.replicas = 5;
    nodes.namesakes.clear();
    Settle(nodes);
    nodes.replicas = 3;
    nodes.namesakes = {{NodeId{successor}, {NodeId{8}}}, {NodeId{5}, {NodeId{9}}}};
    Settle(nodes);
    EXPECT_EQ(Voters().size(), 3U);
    EXPECT_EQ(std::ranges::count(Voters(), NodeId{successor}), 0);
    EXPECT_EQ(std::ranges::count(Voters(), NodeId{5}), 0);
  }
}

TEST_F(MemberPlanTest, OnlyItsOwnSuccessorTakesTheVoteOfAFormerId) {
  Settle(3);
  NodesForReplicas nodes = Nodes(20);
  std::erase(nodes.usable, NodeId{3});
  nodes.gone = {NodeId{3}};
  for (std::uint64_t id = 4; id <= 20; ++id) {
    nodes.namesakes[NodeId{id}] = {NodeId{id == 11 ? 3 : id + 100}};
  }
  Settle(nodes);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{11}}));
}

TEST_F(MemberPlanTest, AReplicaThatCannotLeaveHasAReason) {
  Settle(3);
  NodesForReplicas nodes = {.usable = {NodeId{1}, NodeId{2}}, .leaving = {NodeId{3}}, .gone = {}};
  nodes.others = true;
  EXPECT_TRUE(Settle(nodes).waits_for.starts_with("it would lose votes"));

  nodes.others = false;
  nodes.usable.push_back(NodeId{4});
  EXPECT_TRUE(
      PlanMembers(group_, nodes, {{NodeId{4}, 0}}).waits_for.starts_with("no other node has room"));

  copied_ = false;
  EXPECT_EQ(Settle(nodes).waits_for, "the replica on node 4 waits for its copy, or is catching up");
  std::erase(nodes.usable, NodeId{4});
  nodes.usable.push_back(NodeId{5});
  EXPECT_TRUE(Settle(nodes).waits_for.starts_with("the replica on node 4 is behind"));
}

TEST_F(MemberPlanTest, LearnersOfAnIdleGroupGetTheirVotes) {
  copied_ = false;
  Settle(3);
  for (consensus::PeerProgress& peer : group_.progress) {
    peer.matched = group_.last;
    peer.state = consensus::ProgressState::kProbe;
  }
  EXPECT_TRUE(Settle(3).complete);
  EXPECT_EQ(Voters().size(), 3U);
}

TEST_F(MemberPlanTest, LearnersThatAreProbedVoteIfTheyKeepUp) {
  copied_ = false;
  EXPECT_FALSE(Settle(3).complete);
  for (consensus::PeerProgress& peer : group_.progress) {
    peer.matched = Lsn{group_.last.value - 1};
    peer.state = consensus::ProgressState::kProbe;
  }
  EXPECT_FALSE(Settle(3).complete);

  group_.keep_up = group_.members.learners;
  EXPECT_TRUE(Settle(3).complete);
  EXPECT_EQ(Voters().size(), 3U);
}

TEST_F(MemberPlanTest, ANodeAloneIsComplete) {
  EXPECT_TRUE(Settle(1).complete);
  EXPECT_EQ(steps_, 0);
}

TEST_F(MemberPlanTest, TheSecondNodeLearns) {
  EXPECT_TRUE(Settle(2).complete);
  EXPECT_EQ(group_.members.voters.size(), 1U);
  EXPECT_EQ(group_.members.learners.size(), 1U);
}

TEST_F(MemberPlanTest, ThreeNodesVoteTogether) {
  Settle(2);
  EXPECT_TRUE(Settle(3).complete);
  EXPECT_EQ(group_.members.voters.size(), 3U);
  EXPECT_TRUE(group_.members.learners.empty());
}

TEST_F(MemberPlanTest, NobodyVotesWithoutTheLog) {
  copied_ = false;
  EXPECT_FALSE(Settle(3).complete);
  EXPECT_EQ(group_.members.voters.size(), 1U);
  EXPECT_EQ(group_.members.learners.size(), 2U);
}

TEST_F(MemberPlanTest, MoreNodesGetOnlyTheMetaPartition) {
  EXPECT_TRUE(Settle(6).complete);
  EXPECT_EQ(group_.members.voters.size() + group_.members.learners.size(), 3U);

  group_ = OnNodeOne(kMetaPartition);
  EXPECT_TRUE(Settle(6).complete);
  EXPECT_EQ(group_.members.voters.size(), 5U);
  EXPECT_EQ(group_.members.learners.size(), 1U);
}

TEST_F(MemberPlanTest, ANodeThatIsGoneIsReplacedAtOnce) {
  Settle(3);
  steps_ = 0;
  const MemberPlan plan =
      Settle({.usable = {NodeId{1}, NodeId{2}, NodeId{4}}, .leaving = {}, .gone = {NodeId{3}}});
  EXPECT_TRUE(plan.complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{4}}));
  EXPECT_EQ(steps_, 2);
}

TEST_F(MemberPlanTest, APersonChoosesWhoReplacesALostNode) {
  for (const bool gone : {false, true}) {
    group_ = OnNodeOne(PartitionId{7});
    Settle(3);
    for (consensus::PeerProgress& peer : group_.progress) {
      peer.recent_active = NodeOf(peer.id) != NodeId{3};
    }
    group_.move = MemberMove{.from = NodeId{3}, .to = NodeId{9}};
    NodesForReplicas nodes = Nodes(2);
    nodes.usable.insert(nodes.usable.end(), {NodeId{4}, NodeId{5}, NodeId{9}});
    nodes.others = !gone;
    if (gone) {
      nodes.gone.push_back(NodeId{3});
    }
    Settle(nodes);
    EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{9}})) << gone;
  }
}

TEST_F(MemberPlanTest, AReplicaGoesNowhereRatherThanWhereItDoesNotFit) {
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  nodes.usable = {NodeId{1}, NodeId{2}, NodeId{4}};
  nodes.gone = {NodeId{3}};
  nodes.zones = {{NodeId{1}, "a"}, {NodeId{2}, "a"}, {NodeId{4}, "b"}};
  EXPECT_TRUE(PlanMembers(group_, nodes).change);
  const MemberPlan plan = PlanMembers(group_, nodes, {{NodeId{4}, 0}});
  EXPECT_FALSE(plan.change);
  EXPECT_FALSE(plan.complete) << "there may be room later";
}

TEST_F(MemberPlanTest, WithoutAFreeNodeItsVoteStays) {
  Settle(3);
  Settle({.usable = {NodeId{1}, NodeId{2}}, .leaving = {}, .gone = {NodeId{3}}});
  EXPECT_EQ(Voters().size(), 3U);
}

TEST_F(MemberPlanTest, ANodeThatLeavesTakesNothingWithIt) {
  Settle(3);
  const MemberPlan plan =
      Settle({.usable = {NodeId{1}, NodeId{2}}, .leaving = {NodeId{3}}, .gone = {}});
  EXPECT_TRUE(plan.complete);
  EXPECT_EQ(Voters().size(), 1U);
  EXPECT_EQ(group_.members.learners.size(), 1U);
}

TEST_F(MemberPlanTest, ALeaderThatLeavesHandsOverFirst) {
  Settle(3);
  const MemberPlan plan =
      Settle({.usable = {NodeId{2}, NodeId{3}, NodeId{4}}, .leaving = {NodeId{1}}, .gone = {}});
  EXPECT_TRUE(plan.complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{2}, NodeId{3}, NodeId{4}}));
  EXPECT_FALSE(had_even_voters_);
}

TEST_F(MemberPlanTest, ALeaderWhoseReplicaMovesHandsOverOnceTheCopyIsMade) {
  Settle(3);
  group_.move = MemberMove{.from = NodeId{1}, .to = NodeId{5}};
  copied_ = false;
  EXPECT_FALSE(Settle(5).complete);
  EXPECT_EQ(NodeOf(group_.leader), NodeId{1});

  group_.progress.back().matched = group_.last;
  EXPECT_TRUE(Settle(5).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{2}, NodeId{3}, NodeId{5}}));
  EXPECT_FALSE(had_even_voters_);
}

// They would hand the group back, and the move would never end.
TEST_F(MemberPlanTest, TheNewReplicaTakesOverIfTheOtherVotersMayNotLead) {
  Settle(3);
  group_.move = MemberMove{.from = NodeId{1}, .to = NodeId{4}};
  may_lead_ = std::vector{NodeId{1}};
  EXPECT_FALSE(Settle(4).complete);
  EXPECT_FALSE(had_even_voters_) << "a vote is of no use while the new replica may not lead either";

  may_lead_->push_back(NodeId{4});
  EXPECT_TRUE(Settle(4).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{2}, NodeId{3}, NodeId{4}}));
  EXPECT_EQ(NodeOf(group_.leader), NodeId{4});
}

TEST_F(MemberPlanTest, TheNumberOfVotersStaysOddWhenAllOfThemLeave) {
  const std::vector others = {NodeId{4}, NodeId{5}, NodeId{6}};
  for (const std::uint64_t voters : {1U, 3U}) {
    group_ = OnNodeOne(PartitionId{7});
    Settle(voters);
    EXPECT_TRUE(Settle({.usable = others, .leaving = Voters(), .gone = {}}).complete);
    EXPECT_EQ(Voters(), others);
    EXPECT_FALSE(had_even_voters_) << voters;
  }
}

TEST_F(MemberPlanTest, ReplicasLeaveADrainedNodeIfThereAreOthers) {
  Settle(3);
  NodesForReplicas nodes = Nodes(2);
  nodes.drained = {NodeId{3}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), NodesOf({FirstReplicaId(NodeId{1}), FirstReplicaId(NodeId{2}),
                               FirstReplicaId(NodeId{3})}));

  nodes.usable.push_back(NodeId{4});
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{4}}));
}

TEST_F(MemberPlanTest, ANewNodeGetsTheDirectoryWhileAnotherIsAway) {
  group_.partition = kMetaPartition;
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  std::erase(nodes.usable, NodeId{3});
  nodes.others = true;
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{3}}));
  EXPECT_EQ(NodesOf(group_.members.learners), std::vector{NodeId{4}});
}

TEST_F(MemberPlanTest, TheDirectoryTakesTheVoteOfANodeThatIsAwayForLong) {
  group_.partition = kMetaPartition;
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  std::erase(nodes.usable, NodeId{3});
  nodes.absent = {NodeId{3}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{4}}));
  EXPECT_EQ(NodesOf(group_.members.learners), std::vector{NodeId{3}});
  EXPECT_TRUE(Settle(4).complete);  // It is back.
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{4}}));
}

TEST_F(MemberPlanTest, ADrainedNodeKeepsTheDirectory) {
  group_ = OnNodeOne(kMetaPartition);
  Settle(4);
  NodesForReplicas nodes = Nodes(3);
  nodes.drained = {NodeId{4}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(group_.members.voters.size() + group_.members.learners.size(), 4U);
}

TEST_F(MemberPlanTest, TheNextLeaderHasTheLogAndMayLead) {
  Settle(3);
  const auto next = [this](std::uint64_t node) { return ChooseNextLeader(group_, {NodeId{node}}); };
  EXPECT_EQ(next(1), std::nullopt) << "it leads already";
  ASSERT_TRUE(next(2));
  EXPECT_EQ(NodeOf(*next(2)), NodeId{2});
  EXPECT_EQ(next(4), std::nullopt);
  for (consensus::PeerProgress& peer : group_.progress) {
    peer.recent_active = false;
  }
  EXPECT_EQ(next(2), std::nullopt);
}

TEST_F(MemberPlanTest, AVoterThatDidNotTakeOverIsTheLastChoice) {
  Settle(3);
  const ReplicaId asked = ChooseNextLeader(group_, Nodes(3).usable).value_or(ReplicaId{});
  EXPECT_NE(ChooseNextLeader(group_, Nodes(3).usable, asked).value_or(asked), asked);
  EXPECT_EQ(ChooseNextLeader(group_, {NodeOf(asked)}, asked), asked);
}

// Otherwise one node alone would acknowledge pushes until the fourth is back.
TEST_F(MemberPlanTest, AGroupDoesNotShrinkBecauseANodeRestarts) {
  Settle(3);
  NodesForReplicas nodes{.usable = {NodeId{1}, NodeId{2}}, .leaving = {NodeId{3}}, .gone = {}};
  nodes.others = true;
  EXPECT_FALSE(PlanMembers(group_, nodes).change);
  nodes.others = false;
  EXPECT_TRUE(PlanMembers(group_, nodes).change);
}

// Otherwise it would sleep, and nobody would have its learners vote when their nodes are back.
TEST_F(MemberPlanTest, AGroupThatWaitsForVotersIsNotComplete) {
  Settle(2);
  ASSERT_EQ(group_.members.learners.size(), 1U);
  NodesForReplicas nodes{.usable = {NodeId{1}, NodeId{3}}, .leaving = {}, .gone = {}};
  EXPECT_TRUE(PlanMembers(group_, nodes).complete);
  nodes.others = true;  // A disk is full.
  EXPECT_TRUE(PlanMembers(group_, nodes).complete);
  nodes.silent = true;
  EXPECT_FALSE(PlanMembers(group_, nodes).complete);
}

// After a move that was given up.
TEST_F(MemberPlanTest, AGroupWithAVoterTooManyIsNotComplete) {
  Settle(3);
  group_.members.voters.push_back(FirstReplicaId(NodeId{4}));
  NodesForReplicas nodes = Nodes(4);
  EXPECT_TRUE(PlanMembers(group_, nodes).change);
  nodes.usable.pop_back();
  nodes.others = true;
  const MemberPlan plan = PlanMembers(group_, nodes);
  EXPECT_FALSE(plan.change);
  EXPECT_FALSE(plan.complete);
}

TEST_F(MemberPlanTest, FullNodesDropSurplusReplicasUnlessANodeIsAway) {
  NodesForReplicas nodes = Nodes(5);
  nodes.replicas = 5;
  Settle(nodes);
  nodes = {.usable = {}, .leaving = {}, .gone = {}, .others = true, .full = Voters()};
  nodes.silent = true;
  EXPECT_FALSE(PlanMembers(group_, nodes).change);

  nodes.silent = false;
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters().size(), 3U);
}

TEST_F(MemberPlanTest, OneNewNodeReplacesALostOneBesideFullOnes) {
  Settle(3);
  NodesForReplicas nodes{.usable = {NodeId{4}}, .leaving = {}, .gone = {NodeId{3}}, .others = true};
  nodes.full = {NodeId{1}, NodeId{2}};

  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{4}}));
}

TEST_F(MemberPlanTest, AFullVoterThatLagsIsSurplusWhateverItsZone) {
  NodesForReplicas nodes = Nodes(5);
  nodes.replicas = 5;
  Settle(nodes);
  nodes = Nodes(3);
  nodes.others = true;
  nodes.full = {NodeId{4}, NodeId{5}};
  nodes.zones = {{NodeId{4}, "b"}, {NodeId{5}, "c"}};
  for (consensus::PeerProgress& peer : group_.progress) {
    peer.recent_active = NodeOf(peer.id) <= NodeId{3};
  }
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), nodes.usable);
}

TEST_F(MemberPlanTest, TheLastNodeCannotLeave) {
  const MemberPlan plan = Settle({.usable = {}, .leaving = {NodeId{1}}, .gone = {}});
  EXPECT_FALSE(plan.complete);
  EXPECT_EQ(Voters(), std::vector{NodeId{1}});
}

TEST_F(MemberPlanTest, AChangeUnderWayIsAwaited) {
  group_.members.voters_outgoing = {FirstReplicaId(NodeId{1})};
  const MemberPlan plan = PlanMembers(group_, Nodes(3));
  EXPECT_FALSE(plan.change);
  EXPECT_FALSE(plan.complete);
}

TEST(ChooseFirstMembersTest, TwoNodesAreNoGroup) {
  EXPECT_EQ(ChooseFirstMembers(3, NodeId{2}, {NodeId{1}}, {}, 5),
            std::vector{FirstReplicaId(NodeId{2})});
  EXPECT_EQ(ChooseFirstMembers(3, NodeId{5}, Nodes(4).usable, {}, 5).size(), 3U);
}

TEST(ChooseFirstMembersTest, ANodeThatIsAwayIsTheLastChoice) {
  const auto members = ChooseFirstMembers(3, NodeId{1}, {NodeId{2}}, {NodeId{3}}, 5);
  EXPECT_EQ(members.size(), 3U);
  for (std::uint64_t salt = 0; salt < 20; ++salt) {
    const auto chosen = ChooseFirstMembers(3, NodeId{1}, {NodeId{2}, NodeId{4}}, {NodeId{3}}, salt);
    EXPECT_EQ(std::ranges::count(chosen, FirstReplicaId(NodeId{3})), 0);
  }
}

TEST_F(MemberPlanTest, ReplicasAreInDifferentZones) {
  NodesForReplicas nodes = Nodes(6);
  nodes.zones = {{NodeId{1}, "a"}, {NodeId{2}, "a"}, {NodeId{3}, "a"},
                 {NodeId{4}, "b"}, {NodeId{5}, "a"}, {NodeId{6}, "c"}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{4}, NodeId{6}}));
}

TEST(ChooseFirstMembersTest, NodesWithMoreRoomAreChosenMoreOften) {
  int small = 0;
  for (std::uint64_t salt = 0; salt < 1000; ++salt) {
    const auto members = ChooseFirstMembers(3, NodeId{1}, {NodeId{2}, NodeId{3}, NodeId{4}}, {},
                                            salt, {}, {{NodeId{4}, 0.1}});
    small += std::ranges::count(members, NodeId{4}, NodeOf) > 0 ? 1 : 0;
  }
  EXPECT_GT(small, 50);
  EXPECT_LT(small, 250) << "without weights it is two thirds";
}

TEST(ChooseFirstMembersTest, TheyAreInDifferentZones) {
  const Zones zones = {{NodeId{1}, "a"}, {NodeId{2}, "a"}, {NodeId{3}, "b"}, {NodeId{4}, "b"}};
  for (std::uint64_t salt = 0; salt < 20; ++salt) {
    const auto members =
        ChooseFirstMembers(3, NodeId{1}, {NodeId{2}, NodeId{3}, NodeId{4}}, {}, salt, zones);
    EXPECT_EQ(members.size(), 3U);
    EXPECT_GT(std::ranges::count(members, FirstReplicaId(NodeId{3})) +
                  std::ranges::count(members, FirstReplicaId(NodeId{4})),
              0);
  }
}

TEST(ReplicaIdTest, SaysItsNode) {
  EXPECT_EQ(NodeOf(ReplicaId{1}), NodeId{1});
  EXPECT_EQ(NodeOf(NewReplicaId(NodeId{300}, Lsn{1ULL << 30})), NodeId{300});
  EXPECT_EQ(NodeOf(ReplicaId{}), NodeId{});
}

TEST_F(MemberPlanTest, OfTwoNodesTheVoterOfTheDirectoryGetsTheOnlyVote) {
  NodesForReplicas nodes = Nodes(2);
  Settle(nodes);
  nodes.sole_voter = NodeId{2};
  const MemberPlan votes = PlanMembers(group_, nodes);
  ASSERT_TRUE(votes.change);
  Apply(votes.change->changes.front());
  ASSERT_TRUE(PlanMembers(group_, nodes).hand_over);
  group_.leader = group_.members.voters.back();
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), std::vector{NodeId{2}});
  EXPECT_EQ(group_.members.learners.size(), 1U);
}

TEST_F(MemberPlanTest, NoVoteIsLostToAnOutdatedListOfNodes) {
  Settle(3);
  NodesForReplicas outdated = Nodes(2);
  outdated.sole_voter = NodeId{1};
  Settle(outdated);
  EXPECT_EQ(Voters().size(), 3U);
}

TEST_F(MemberPlanTest, NoZoneHasMostVotesOfTheDirectory) {
  group_ = OnNodeOne(kMetaPartition);
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  nodes.zones = {{NodeId{1}, "a"}, {NodeId{2}, "a"}, {NodeId{3}, "b"}, {NodeId{4}, "c"}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{3}, NodeId{4}}));

  Settle(5);
  ASSERT_EQ(Voters().size(), 5U);
  nodes.usable.push_back(NodeId{5});
  nodes.zones.emplace(NodeId{5}, "a");
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{3}, NodeId{4}}));
}

TEST_F(MemberPlanTest, NoVoteMovesForTheZoneOfAVoterThatIsAway) {
  group_ = OnNodeOne(kMetaPartition);
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  std::erase(nodes.usable, NodeId{2});
  nodes.others = nodes.silent = true;
  nodes.zones = {{NodeId{1}, "a"}, {NodeId{2}, "b"}, {NodeId{3}, "a"}, {NodeId{4}, "c"}};
  Settle(nodes);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{3}}));
}

TEST_F(MemberPlanTest, ADrainedNodeGivesItsVoteInTheDirectoryToAFreeOne) {
  group_ = OnNodeOne(kMetaPartition);
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  nodes.retiring = {NodeId{2}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{3}, NodeId{4}}));
}

TEST_F(MemberPlanTest, ADrainedNodeKeepsItsVoteInTheDirectoryWhileAVoterIsAway) {
  group_ = OnNodeOne(kMetaPartition);
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  nodes.retiring = {NodeId{2}};
  std::erase(nodes.usable, NodeId{3});
  nodes.others = true;
  Settle(nodes);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{4}}));

  nodes = Nodes(4);
  nodes.retiring = {NodeId{2}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{3}, NodeId{4}}));
}

TEST_F(MemberPlanTest, TheCatalogGetsAVoteInALeaderZone) {
  group_.partition = kMetaPartition;
  Settle(3);
  NodesForReplicas nodes = Nodes(4);
  nodes.in_leader_zones = {NodeId{4}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters().back(), NodeId{4});
}

TEST(LeaderZonesTest, ANewGroupHasAMemberThere) {
  for (std::uint64_t salt = 0; salt < 20; ++salt) {
    EXPECT_EQ(
        ChooseFirstMembers(3, NodeId{9}, Nodes(8).usable, {}, salt, {}, {}, {NodeId{1}}).front(),
        FirstReplicaId(NodeId{1}));
  }
}

// One letter for the zone of each node.
NodesForReplicas FiveReplicasIn(const std::string& zones) {
  NodesForReplicas nodes = Nodes(zones.size());
  for (const NodeId node : nodes.usable) {
    nodes.zones[node] = zones.substr(node.value - 1, 1);
  }
  nodes.replicas = 5;
  return nodes;
}

std::size_t CountLargestZone(const std::vector<NodeId>& members, const Zones& zones) {
  std::map<std::string, std::size_t> votes;
  std::size_t most = 0;
  for (const NodeId member : members) {
    most = std::max(most, ++votes[zones.at(member)]);
  }
  return most;
}

TEST_F(MemberPlanTest, AGroupGoesToFiveAndBackWithoutDependingOnAZone) {
  NodesForReplicas nodes = FiveReplicasIn("aaaabbc");
  std::set<NodeId> used;
  for (std::uint64_t partition = 2; partition < 40; ++partition) {
    group_ = OnNodeOne(PartitionId{partition});
    steps_ = 0;
    for (const std::size_t replicas : {3U, 5U, 3U}) {
      nodes.replicas = replicas;
      ASSERT_TRUE(Settle(nodes).complete);
      ASSERT_EQ(Voters().size(), replicas);
      EXPECT_EQ(CountLargestZone(Voters(), nodes.zones), replicas / 2);
      EXPECT_TRUE(group_.members.learners.empty());
    }
    used.insert(Voters()[1]);
  }
  EXPECT_FALSE(had_even_voters_);
  EXPECT_EQ(used, (std::set{NodeId{5}, NodeId{6}}));
}

TEST_F(MemberPlanTest, ANewGroupOfFiveDependsOnNoZone) {
  const Zones zones = FiveReplicasIn("aaaabbc").zones;
  for (std::uint64_t salt = 0; salt < 40; ++salt) {
    const auto members =
        NodesOf(ChooseFirstMembers(5, NodeId{7}, Nodes(6).usable, {}, salt, zones));
    EXPECT_EQ(members.size(), 5U);
    EXPECT_EQ(CountLargestZone(members, zones), 2U);
  }
}

TEST_F(MemberPlanTest, AGroupShrinksOnlyToVotersThatHaveTheLog) {
  Settle(FiveReplicasIn("aaaaa"));
  for (consensus::PeerProgress& peer : group_.progress) {
    peer.matched = NodeOf(peer.id) == NodeId{2} ? group_.last : Lsn{};
  }
  EXPECT_FALSE(Settle(5).complete);
  EXPECT_EQ(Voters().size(), 5U);

  for (consensus::PeerProgress& peer : group_.progress) {
    peer.matched = NodeOf(peer.id) == NodeId{5} ? group_.last : peer.matched;
  }
  EXPECT_TRUE(Settle(5).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{5}}));
}

TEST_F(MemberPlanTest, TwoOfFiveThatAreGoneKeepTheirVotesUntilTheyAreReplacedOrRemoved) {
  Settle(FiveReplicasIn("aaaaa"));
  NodesForReplicas nodes = FiveReplicasIn("aaa");
  nodes.gone = nodes.may_return = {NodeId{4}, NodeId{5}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), Nodes(5).usable);
  const GroupState waiting = group_;

  nodes.may_return.clear();
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), Nodes(3).usable);

  group_ = waiting;
  nodes.may_return = {NodeId{4}};
  nodes.usable.push_back(NodeId{6});
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{6}}));
}

// Every way in which followers and free nodes can run, be full, be away for a short or a long time, or be drained.
TEST_F(MemberPlanTest, NodesThatMayReturnCostAGroupNoVoteAndNoCopy) {
  constexpr std::uint64_t kNodes = 6;
  constexpr int kStates = 5;
  for (const auto& [replicas, voters, members] : {std::tuple(3U, 1U, 2U),
                                                  {3U, 1U, 3U},
                                                  {3U, 3U, 3U},
                                                  {3U, 3U, 4U},
                                                  {3U, 4U, 4U},
                                                  {3U, 5U, 5U},
                                                  {5U, 3U, 3U},
                                                  {5U, 3U, 4U},
                                                  {5U, 5U, 5U}}) {
    group_ = OnNodeOne(PartitionId{7});
    for (std::uint64_t node = 2; node <= members; ++node) {
      Apply({consensus::ConfChangeKind::kAddLearner, FirstReplicaId(NodeId{node})});
      if (node <= voters) {
        Apply({consensus::ConfChangeKind::kAddVoter, FirstReplicaId(NodeId{node})});
      }
    }
    const GroupState before = group_;
    for (int states = 0; states < kStates * kStates * kStates * kStates * kStates; ++states) {
      NodesForReplicas nodes = Nodes(1);
      nodes.replicas = replicas;
      std::vector<NodeId> silent;
      const std::array lists = {&nodes.usable, &nodes.full, &silent, &nodes.gone, &nodes.drained};
      int rest = states;
      for (std::uint64_t node = 2; node <= kNodes; ++node, rest /= kStates) {
        lists.at(static_cast<std::size_t>(rest % kStates))->push_back(NodeId{node});
      }
      nodes.may_return = nodes.gone;
      nodes.silent = !silent.empty();
      nodes.others = nodes.silent || !nodes.full.empty();
      group_ = before;
      steps_ = 0;

      Settle(nodes);

      SCOPED_TRACE(testing::Message() << voters << " of " << members << " vote, " << replicas
                                      << " replicas, states " << states);
      ASSERT_GE(Voters().size(), std::min(voters, replicas));
      ASSERT_GE(Voters().size() + group_.members.learners.size(), std::min(members, replicas));
    }
  }
}

TEST_F(MemberPlanTest, ALearnerThatIsGoneStaysUntilItIsRemovedOrNotNeeded) {
  Settle(2);
  const GroupState before = group_;
  NodesForReplicas nodes = Nodes(1);
  nodes.gone = nodes.may_return = {NodeId{2}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(group_.members.learners, before.members.learners);

  nodes.usable = {NodeId{1}, NodeId{3}, NodeId{4}};
  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), nodes.usable);
  EXPECT_TRUE(group_.members.learners.empty());

  group_ = before;
  EXPECT_TRUE(Settle({.usable = {NodeId{1}}, .leaving = {}, .gone = {NodeId{2}}}).complete);
  EXPECT_TRUE(group_.members.learners.empty());
}

TEST_F(MemberPlanTest, AVoterLeavesToANewNodeWhileTheLearnerIsAway) {
  Settle(2);
  group_.progress.back().recent_active = false;

  Settle(
      {.usable = {NodeId{3}}, .leaving = {NodeId{1}}, .gone = {}, .others = true, .silent = true});

  EXPECT_EQ(Voters(), std::vector{NodeId{3}});
  EXPECT_EQ(NodesOf(group_.members.learners), std::vector{NodeId{2}});
}

TEST_F(MemberPlanTest, ALeaderThatMissesMostVotersPlansNothing) {
  Settle(3);
  for (const std::vector<NodeId>& may_return : {std::vector{NodeId{2}, NodeId{3}}, {NodeId{3}}}) {
    const MemberPlan plan = PlanMembers(group_, {.usable = {NodeId{1}, NodeId{4}},
                                                 .leaving = {},
                                                 .gone = {NodeId{2}, NodeId{3}},
                                                 .may_return = may_return});
    EXPECT_FALSE(plan.change);
    EXPECT_FALSE(plan.complete);
  }
}

TEST_F(MemberPlanTest, FiveVotersStayWhileTheSuccessorsOfLeavingNodesAreAway) {
  Settle(FiveReplicasIn("aaaaa"));
  NodesForReplicas nodes = FiveReplicasIn("aaa");
  nodes.leaving = {NodeId{4}, NodeId{5}};
  nodes.others = nodes.silent = true;

  EXPECT_FALSE(Settle(nodes).complete);
  EXPECT_EQ(Voters().size(), 5U);
}

TEST_F(MemberPlanTest, ThreeVotersAreInThreeZonesAfterOneOfFiveHasLeft) {
  for (const std::size_t replicas : {3U, 5U}) {
    for (std::uint64_t partition = 2; partition < 20; ++partition) {
      group_ = OnNodeOne(PartitionId{partition});
      steps_ = 0;
      Settle(FiveReplicasIn("abcab"));
      NodesForReplicas nodes = FiveReplicasIn("abca");
      nodes.leaving = {NodeId{5}};
      nodes.replicas = replicas;

      EXPECT_TRUE(Settle(nodes).complete);
      EXPECT_EQ(Voters(), Nodes(3).usable);
    }
  }
}

TEST_F(MemberPlanTest, TheFourthNodeTakesAVoteIfThatProtectsAZone) {
  Settle(FiveReplicasIn("aab"));

  EXPECT_TRUE(Settle(FiveReplicasIn("aabc")).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{3}, NodeId{4}}));
}

TEST_F(MemberPlanTest, OneOfFiveIsReplacedWhileAnotherIsAway) {
  Settle(FiveReplicasIn("aaaaa"));
  NodesForReplicas nodes = FiveReplicasIn("aaa");
  nodes.usable.push_back(NodeId{6});
  nodes.gone = nodes.may_return = {NodeId{5}};
  nodes.others = nodes.silent = true;

  EXPECT_TRUE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{6}}));
}

TEST_F(MemberPlanTest, TheRepairOfThreeVotersDoesNotWaitForFive) {
  Settle(3);
  NodesForReplicas nodes = FiveReplicasIn("aaaaaa");
  std::erase(nodes.usable, NodeId{3});
  nodes.gone = nodes.may_return = {NodeId{3}};
  copied_ = false;
  Settle(nodes);
  group_.progress.back().matched = group_.last;
  const NodeId copied = NodeOf(group_.progress.back().id);

  EXPECT_FALSE(Settle(nodes).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{1}, NodeId{2}, copied}));
}

TEST_F(MemberPlanTest, OneOfFiveReplicasMoves) {
  Settle(FiveReplicasIn("aaaaa"));
  group_.move = MemberMove{.from = NodeId{1}, .to = NodeId{6}};

  EXPECT_TRUE(Settle(FiveReplicasIn("aaaaaa")).complete);
  EXPECT_EQ(Voters(), (std::vector{NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}, NodeId{6}}));
}

TEST_F(MemberPlanTest, TheCatalogHasAsManyVotersAsTheRepositoriesWhateverTheZones) {
  group_ = OnNodeOne(kMetaPartition);
  NodesForReplicas nodes = FiveReplicasIn("aaabc");
  for (const std::size_t replicas : {3U, 5U, 3U}) {
    nodes.replicas = replicas;
    EXPECT_TRUE(Settle(nodes).complete);
    EXPECT_EQ(Voters().size(), replicas);
  }
}

}  // namespace
}  // namespace quorate::cluster
