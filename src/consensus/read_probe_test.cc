// Directed probes: ReadIndex, and its shortcuts, and the ways to get a stale answer out of it.
#include <gtest/gtest.h>

#include "consensus/testing/probe_net.h"

namespace quorate::consensus::testing {
namespace {

TEST(ReadProbe, PartitionedLeaderDoesNotAnswerAndIsReplaced) {
  ProbeNet net({1, 2, 3}, kThreeVoters);
  net.Elect(1);
  ASSERT_TRUE(net.Propose(1, "v1"));
  net.Settle();
  net.isolated = {1};
  ASSERT_TRUE(net.node(1).ReadIndex("r1"));
  net.Settle();
  EXPECT_TRUE(net.at(1).reads.empty());

  net.Ticks(25);
  const std::uint64_t leader = net.Leader();
  ASSERT_TRUE(leader == 2 || leader == 3) << leader;
  EXPECT_NE(net.status(1).role, Role::kLeader) << "CheckQuorum makes it step down";
  ASSERT_TRUE(net.Propose(leader, "v2"));
  net.Settle();
  net.isolated.clear();
  net.Ticks(4);
  EXPECT_TRUE(net.at(1).reads.empty()) << "never answered: the host must time out";

  ASSERT_TRUE(net.node(1).ReadIndex("r2"));
  net.Settle();
  ASSERT_EQ(net.at(1).reads.size(), 1U) << "a follower reads through the leader";
  EXPECT_EQ(net.at(1).reads[0].context, "r2");
  EXPECT_GE(net.at(1).reads[0].lsn, net.status(leader).commit);
}

TEST(ReadProbe, RefusedWithoutALeaderAndBeforeTheTermsFirstCommit) {
  ProbeNet net({1, 2, 3}, kThreeVoters);
  EXPECT_EQ(net.node(1).ReadIndex("r1").error().code(), Code::kNotLeader);

  net.drop = [](const Envelope& envelope) {
    return envelope.message.Is(MessageType::kAppendResponse);
  };
  net.Elect(1);
  ASSERT_EQ(net.status(1).role, Role::kLeader);
  EXPECT_EQ(net.node(1).ReadIndex("r2").error().code(), Code::kUnavailable);
}

TEST(ReadProbe, RawEngineAnswersARepeatedContextWithTheOldLsn) {
  ProbeNet net({1, 2, 3}, kThreeVoters);
  net.Elect(1);
  ASSERT_TRUE(net.Propose(1, "v1"));
  net.Settle();
  net.drop = [](const Envelope& envelope) {
    return envelope.message.Is(MessageType::kHeartbeatResponse);
  };
  ASSERT_TRUE(net.node(1).ReadIndex("k"));
  net.Settle(3);
  ASSERT_TRUE(net.Propose(1, "v2"));
  net.Settle();
  const Lsn commit = net.status(1).commit;
  ASSERT_TRUE(net.Applied(1, "v2"));

  net.drop = nullptr;
  ASSERT_TRUE(net.node(1).ReadIndex("k"));
  net.Settle();

  ASSERT_FALSE(net.at(1).reads.empty());
  EXPECT_LT(net.at(1).reads[0].lsn, commit) << "stale, hence: contexts are unique for ever";
}

TEST(ReadProbe, RawEngineLeaseReadIsStaleWhenTicksStall) {
  ProbeNet net({1, 2, 3}, kThreeVoters, [](ModelReplica& r) { r.unsafe.lease_read = true; });
  net.Elect(1);
  ASSERT_TRUE(net.Propose(1, "v1"));
  net.Settle();
  net.isolated = {1};
  for (int i = 0; i < 60 && net.Leader() == 1; ++i) {
    for (const std::uint64_t id : {2U, 3U}) {
      ASSERT_TRUE(net.node(id).Tick());
    }
    net.Settle(4);
  }
  const std::uint64_t leader = net.Leader();
  ASSERT_NE(leader, 1U);
  ASSERT_TRUE(net.Propose(leader, "v2"));
  net.Settle();

  ASSERT_TRUE(net.node(1).ReadIndex("x"));
  net.Settle(2);

  ASSERT_FALSE(net.at(1).reads.empty());
  EXPECT_LT(net.at(1).reads[0].lsn, net.status(leader).commit) << "stale, hence: no lease reads";
}

TEST(ReadProbe, SafeReadIsNotStaleWhenTicksStall) {
  ProbeNet net({1, 2, 3}, kThreeVoters);
  net.Elect(1);
  ASSERT_TRUE(net.Propose(1, "v1"));
  net.Settle();
  net.isolated = {1};
  ASSERT_TRUE(net.node(1).ReadIndex("x"));
  net.Settle();
  EXPECT_TRUE(net.at(1).reads.empty());
}

// Returns how many messages a read at this replica takes.
int MessagesOfRead(ProbeNet& net, std::uint64_t at, const std::string& context) {
  int messages = 0;
  net.drop = [&messages](const Envelope&) { return ++messages < 0; };
  EXPECT_TRUE(net.node(at).ReadIndex(context));
  net.Settle();
  net.drop = nullptr;
  EXPECT_TRUE(!net.at(at).reads.empty() && net.at(at).reads.back().context == context);
  return messages;
}

TEST(ReadProbe, AmongThreeAReadTakesTwoMessages) {
  ProbeNet net({1, 2, 3}, kThreeVoters);
  net.Elect(1);

  EXPECT_EQ(MessagesOfRead(net, 2, "a"), 2);
  EXPECT_EQ(MessagesOfRead(net, 1, "b"), 4);
  EXPECT_EQ(MessagesOfRead(net, 1, "c"), 2);
}

TEST(ReadProbe, TheNextHeartbeatReplacesASilentFollower) {
  for (const std::uint64_t silent : {2U, 3U}) {
    ProbeNet net({1, 2, 3}, kThreeVoters);
    net.Elect(1);
    MessagesOfRead(net, 1, "a");
    net.isolated = {silent};

    ASSERT_TRUE(net.node(1).ReadIndex("b"));
    net.Ticks(3);

    EXPECT_EQ(net.at(1).reads.back().context, "b");
    EXPECT_EQ(MessagesOfRead(net, 1, "c"), 2);
  }
}

TEST(ReadProbe, TheShortcutFollowsTheVotersFromThreeToFiveAndBack) {
  ProbeNet net({1, 2, 3, 4, 5}, kThreeVoters);
  net.Elect(1);
  const auto change = [&net](std::vector<ConfChange::Single> steps,
                             ConfTransition transition = ConfTransition::kAuto) {
    ASSERT_TRUE(net.Change(1, std::move(steps), transition));
    net.Settle();
    net.Ticks(6);
  };
  change({AddLearner(4), AddLearner(5)});
  EXPECT_EQ(MessagesOfRead(net, 2, "three"), 2);
  EXPECT_GT(MessagesOfRead(net, 4, "learner"), 2);
  change({AddVoter(4)});
  EXPECT_GT(MessagesOfRead(net, 2, "four"), 2);
  change({AddVoter(5)});
  EXPECT_GT(MessagesOfRead(net, 2, "five"), 2);
  change({Remove(4), Remove(5)}, ConfTransition::kExplicit);
  EXPECT_GT(MessagesOfRead(net, 2, "joint"), 2);
  change({});
  EXPECT_EQ(MessagesOfRead(net, 2, "three again"), 2);
}

// The old leader and one follower are cut off while their clocks stand still. The other three continue.
TEST(ReadProbe, AmongFiveAQuestionProvesNoMajority) {
  for (const bool injected : {false, true}) {
    ProbeNet net({1, 2, 3, 4, 5},
                 {ReplicaId{1}, ReplicaId{2}, ReplicaId{3}, ReplicaId{4}, ReplicaId{5}},
                 [injected](ModelReplica& r) { r.unsafe.trust_any_follower = injected; });
    net.Elect(1);
    net.drop = [](const Envelope& envelope) {
      return (envelope.from.value <= 2) != (envelope.message.to.value <= 2);
    };
    for (int i = 0; i < 60 && net.Leader() == 1; ++i) {
      for (const std::uint64_t id : {3U, 4U, 5U}) {
        ASSERT_TRUE(net.node(id).Tick());
      }
      net.Settle(4);
    }
    ASSERT_GT(net.Leader(), 2U);
    ASSERT_TRUE(net.Propose(net.Leader(), "new"));
    net.Settle();

    ASSERT_TRUE(net.node(2).ReadIndex("x"));
    net.Settle();

    EXPECT_EQ(net.at(2).reads.size(), injected ? 1U : 0U) << "an answer is stale";
  }
}

}  // namespace
}  // namespace quorate::consensus::testing
