// Directed probes: the read of a follower among five voters (engine/src/polls.rs).
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "consensus/testing/probe_net.h"

namespace quorate::consensus::testing {
namespace {

class PollProbe : public ::testing::Test {
 protected:
  PollProbe() { net_.Elect(1); }

  // Whether a read at replica 2 is answered.
  bool Read(const std::string& context) {
    EXPECT_TRUE(net_.node(2).ReadIndex(context));
    net_.Settle();
    return !net_.at(2).reads.empty() && net_.at(2).reads.back().context == context;
  }

  // Replicas 1 and 2 hear nothing of it.
  void WriteInNextTerm() {
    net_.isolated = {1, 2};
    for (int i = 0; i < 60 && net_.Leader() == 1; ++i) {
      for (const std::uint64_t id : {3U, 4U, 5U}) {
        ASSERT_TRUE(net_.node(id).Tick());
      }
      net_.Settle(4);
    }
    ASSERT_GT(net_.Leader(), 2U);
    ASSERT_TRUE(net_.Propose(net_.Leader(), "new"));
    net_.Settle();
    net_.isolated.clear();
  }

  void Lose(MessageType type) {
    net_.drop = [type](const Envelope& envelope) { return envelope.message.Is(type); };
  }

  ProbeNet net_{{1, 2, 3, 4, 5},
                {ReplicaId{1}, ReplicaId{2}, ReplicaId{3}, ReplicaId{4}, ReplicaId{5}}};
};

TEST_F(PollProbe, AReadNeedsNoHeartbeatAndOnlyOneOtherVoter) {
  ASSERT_TRUE(net_.Propose(1, "v1"));
  net_.Settle();
  Lose(MessageType::kHeartbeat);
  net_.isolated = {3, 4};

  ASSERT_TRUE(Read("a"));
  EXPECT_EQ(net_.at(2).reads.back().lsn, net_.status(1).commit);

  net_.isolated = {3, 4, 5};
  EXPECT_FALSE(Read("b"));
}

TEST_F(PollProbe, VotersOfALaterTermDoNotConfirm) {
  WriteInNextTerm();

  EXPECT_FALSE(Read("a"));
}

TEST_F(PollProbe, ALateConfirmationDoesNotCountForTheNextRead) {
  std::vector<Envelope> held;
  net_.drop = [&held](const Envelope& envelope) {
    const bool confirms = envelope.message.Is(MessageType::kCheckQuorum) && envelope.from.value > 2;
    if (confirms) {
      held.push_back(envelope);
    }
    return confirms;
  };
  ASSERT_FALSE(Read("a"));
  net_.drop = nullptr;
  WriteInNextTerm();
  ASSERT_FALSE(Read("b"));

  net_.queue.assign(held.begin(), held.end());
  net_.Settle();

  ASSERT_EQ(net_.at(2).reads.size(), 1U);
  EXPECT_EQ(net_.at(2).reads.back().context, "a");
}

TEST_F(PollProbe, TheLeaderSendsHeartbeatsWhilePollsStall) {
  Lose(MessageType::kCheckQuorum);
  EXPECT_FALSE(Read("a"));
  net_.Ticks(2);
  EXPECT_TRUE(Read("b"));
  EXPECT_TRUE(Read("c"));

  net_.drop = nullptr;
  EXPECT_TRUE(Read("d"));
  Lose(MessageType::kCheckQuorum);
  EXPECT_FALSE(Read("e")) << "a poll that succeeds ends the heartbeats";
}

TEST_F(PollProbe, AVoterThatTheLeaderHasRemovedDoesNotCount) {
  net_.isolated = {2, 5};
  ASSERT_TRUE(net_.Change(1, {Remove(5)}));
  net_.Settle();
  net_.isolated = {3, 4};
  Lose(MessageType::kAppend);

  EXPECT_FALSE(Read("a"));
}

// Replicas 1 and 2 are a majority of the three new voters, but not of the five old ones.
TEST_F(PollProbe, AJointConfigurationNeedsBothMajorities) {
  ASSERT_TRUE(net_.Change(1, {Remove(4), Remove(5)}, ConfTransition::kExplicit));
  net_.Settle();
  net_.Ticks(2);
  net_.isolated = {3, 4, 5};
  EXPECT_FALSE(Read("a"));

  net_.isolated = {3, 4};
  EXPECT_TRUE(Read("b"));
}

// Only among more than five voters does a poll need two confirmations.
TEST_F(PollProbe, ARepeatedConfirmationCountsOnce) {
  std::vector<ReplicaId> seven;
  for (std::uint64_t id = 1; id <= 7; ++id) {
    seven.push_back(ReplicaId{id});
  }
  ProbeNet net({1, 2, 3, 4, 5, 6, 7}, seven);
  net.Elect(1);
  std::vector<Envelope> held;
  net.drop = [&held](const Envelope& envelope) {
    const bool confirms = envelope.message.Is(MessageType::kCheckQuorum) && envelope.from.value > 2;
    if (confirms) {
      held.push_back(envelope);
    }
    return confirms;
  };
  ASSERT_TRUE(net.node(2).ReadIndex("a"));
  net.Settle();
  ASSERT_EQ(held.size(), 5U);
  net.drop = nullptr;

  net.queue.assign(2, held[0]);
  net.Settle();
  EXPECT_TRUE(net.at(2).reads.empty());
  net.queue.push_back(held[1]);
  net.Settle();
  EXPECT_EQ(net.at(2).reads.size(), 1U);
}

}  // namespace
}  // namespace quorate::consensus::testing
