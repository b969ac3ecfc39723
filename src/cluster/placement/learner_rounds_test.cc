#include "cluster/placement/learner_rounds.h"

#include <gtest/gtest.h>

namespace quorate::cluster {
namespace {

class LearnerRoundsTest : public ::testing::Test {
 protected:
  bool KeepsUp(int second, std::uint64_t matched, std::uint64_t last) {
    consensus::PeerProgress learner;
    learner.id = ReplicaId{7};
    learner.matched = Lsn{matched};
    learner.learner = true;
    return !rounds_.Note(std::chrono::seconds(second), Lsn{last}, {learner}).empty();
  }

  LearnerRounds rounds_;
};

TEST_F(LearnerRoundsTest, ALearnerThatIsAlwaysSomeSecondsBehindKeepsUp) {
  EXPECT_FALSE(KeepsUp(0, 1000, 3000));
  EXPECT_FALSE(KeepsUp(1, 2000, 4000));
  for (int second = 2; second < 20; ++second) {
    const auto matched = static_cast<std::uint64_t>(second + 1) * 1000;
    EXPECT_TRUE(KeepsUp(second, matched, matched + 2000)) << second;
  }
}

TEST_F(LearnerRoundsTest, ALongRoundCountsOnlyIfFewEntriesAreLeft) {
  EXPECT_FALSE(KeepsUp(0, 0, 10));
  EXPECT_FALSE(KeepsUp(60, 10, 500));
  EXPECT_TRUE(KeepsUp(120, 500, 503));
}

TEST_F(LearnerRoundsTest, ALearnerThatIsStuckDoesNotKeepUpHoweverCloseItIs) {
  EXPECT_FALSE(KeepsUp(0, 9, 10));
  EXPECT_FALSE(KeepsUp(1, 9, 10));
  EXPECT_TRUE(KeepsUp(2, 10, 11));
  EXPECT_FALSE(KeepsUp(8, 10, 11));
}

}  // namespace
}  // namespace quorate::cluster
