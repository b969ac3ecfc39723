#include "raft/internal/hand_over.h"

#include <gtest/gtest.h>

namespace quorate::raft::internal {
namespace {

constexpr ReplicaId kOwnReplica{1};

consensus::PeerProgress Peer(std::uint64_t id, std::uint64_t matched) {
  consensus::PeerProgress peer;
  peer.id = ReplicaId{id};
  peer.matched = Lsn{matched};
  peer.recent_active = true;
  return peer;
}

TEST(HandOverTest, ChoosesTheMostUpToDateVoterThenTheOthersThenBeginsAgain) {
  HandOver hand_over;
  const std::vector<consensus::PeerProgress> peers = {Peer(1, 9), Peer(2, 7), Peer(3, 8)};

  EXPECT_EQ(hand_over.Choose(peers, kOwnReplica), ReplicaId{3});
  EXPECT_EQ(hand_over.Choose(peers, kOwnReplica), ReplicaId{2});
  EXPECT_EQ(hand_over.Choose(peers, kOwnReplica), ReplicaId{3});
  hand_over.ForgetChosen();
  EXPECT_EQ(hand_over.Choose(peers, kOwnReplica), ReplicaId{3});
}

TEST(HandOverTest, ChoosesNeitherLearnersNorThoseWhoDoNotAnswer) {
  HandOver hand_over;
  consensus::PeerProgress learner = Peer(2, 9);
  learner.learner = true;
  consensus::PeerProgress silent = Peer(3, 9);
  silent.recent_active = false;

  EXPECT_EQ(hand_over.Choose({Peer(1, 9), learner, silent}, kOwnReplica), std::nullopt);
}

TEST(HandOverTest, IsDueWithTheResignationAndWithEachTickAfterIt) {
  HandOver hand_over;
  hand_over.Tick();
  EXPECT_FALSE(hand_over.TakeDue());

  EXPECT_TRUE(hand_over.Resign());
  EXPECT_FALSE(hand_over.Resign());
  EXPECT_TRUE(hand_over.TakeDue());
  EXPECT_FALSE(hand_over.TakeDue());
  hand_over.Tick();
  EXPECT_TRUE(hand_over.TakeDue());
}

}  // namespace
}  // namespace quorate::raft::internal
