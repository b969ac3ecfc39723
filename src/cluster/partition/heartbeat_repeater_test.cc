#include "cluster/partition/heartbeat_repeater.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::cluster {
namespace {

class HeartbeatRepeaterTest : public ::testing::Test {
 protected:
  static constexpr ReplicaId kOwn{1};

  void Send(std::uint64_t to, const std::string& bytes, bool is_answer = false) {
    repeater_.Remember({.partition = {}, .from = kOwn, .to = ReplicaId{to}, .bytes = bytes},
                       is_answer);
  }
  // Returns what is sent while the strand is busy for so long.
  std::string Stall(int ticks) {
    for (int i = 0; i < ticks; ++i) {
      repeater_.OnTickDue();
    }
    return std::exchange(sent_, "");
  }

  std::string sent_;
  HeartbeatRepeater repeater_{[this](const raft::Message& message) { sent_ += message.bytes; }};
};

TEST_F(HeartbeatRepeaterTest, RepeatsTheLastHeartbeatsButNotForEver) {
  Send(2, "a");
  Send(2, "b");
  Send(3, "c");
  EXPECT_EQ(Stall(4), "bcbc");
  Stall(70);
  EXPECT_EQ(Stall(100), "");
  repeater_.OnTickRun(kOwn);
  EXPECT_EQ(Stall(2), "bc");
}

TEST_F(HeartbeatRepeaterTest, IsSilentWhileTheStrandRunsAndForgetsFormerMembers) {
  Send(3, "removed");
  for (int i = 0; i < 100; ++i) {
    Send(2, "a");
    EXPECT_EQ(Stall(1), "");
    repeater_.OnTickRun(kOwn);
  }
  EXPECT_EQ(Stall(2), "a");
}

TEST_F(HeartbeatRepeaterTest, AFormerLeaderOnlyAnswers) {
  Send(2, "heartbeat");
  Send(3, "answer", /*is_answer=*/true);
  repeater_.OnTickRun(ReplicaId{3});
  EXPECT_EQ(Stall(2), "answer");
}

}  // namespace
}  // namespace quorate::cluster
