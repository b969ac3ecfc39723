#include "cluster/readiness/leader_contact.h"

#include <gtest/gtest.h>

#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

using std::chrono::seconds;

TEST(LeaderContactTest, AChangeOfLeaderIsNoReason) {
  env::ManualEnv env;
  const txn::Pace pace;
  LeaderContact contact(env, pace);
  EXPECT_TRUE(contact.Check()) << "it starts";
  for (int i = 0; i < 10; ++i) {
    env.Pass(seconds(4));
    contact.Note(false);
    EXPECT_TRUE(contact.Check());
    contact.Note(true);
  }
}

TEST(LeaderContactTest, AnElectionOnSlowLinksMayTakeLonger) {
  env::ManualEnv env;
  txn::Pace pace;
  pace.Follow({}, {{.alive = true, .round_trip = seconds(2)}, {.alive = false}});
  LeaderContact contact(env, pace);
  contact.Note(true);
  env.Pass(seconds(15));
  EXPECT_TRUE(contact.Check());
  env.Pass(seconds(60));
  EXPECT_FALSE(contact.Check());
}

TEST(LeaderContactTest, TheFirstNodeAfterAFullStopIsReadyForAWhile) {
  env::ManualEnv env;
  const txn::Pace pace;
  LeaderContact contact(env, pace);
  env.Pass(seconds(11));
  contact.Note(false);
  EXPECT_TRUE(contact.Check());
  env.Pass(seconds(4));
  EXPECT_FALSE(contact.Check());
}

TEST(LeaderContactTest, ANodeThatIsCutOffSaysSoUntilItHasALeader) {
  env::ManualEnv env;
  const txn::Pace pace;
  LeaderContact contact(env, pace);
  contact.Note(true);
  env.Pass(seconds(6));
  contact.Note(false);
  EXPECT_EQ(contact.Check().error().code(), Code::kUnavailable);
  contact.Note(true);
  EXPECT_TRUE(contact.Check());
}

}  // namespace
}  // namespace quorate::cluster
