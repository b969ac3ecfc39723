#include "cluster/readiness/absence_watch.h"

#include <gtest/gtest.h>

#include <utility>

#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

class AbsenceWatchTest : public ::testing::Test {
 protected:
  void Ask() {
    env_.Pass(std::chrono::seconds(1));
    watch_.Poll(/*reaches_leader=*/true);
  }
  bool IsCurrentAfterAnswer() {
    std::exchange(asked_, nullptr)(true);
    return access_.CheckCurrent().has_value();
  }

  env::ManualEnv env_;
  const txn::Pace pace_;
  LeaderContact contact_{env_, pace_};
  env::WallClock wall_{env_};
  access::AccessTable access_{env_, wall_};
  Callback<bool> asked_;
  AbsenceWatch watch_{
      {env_, access_, contact_, [this](Callback<bool> done) { asked_ = std::move(done); }}};
};

TEST_F(AbsenceWatchTest, AnAnswerFromBeforeAPauseCountsForNothing) {
  Ask();
  env_.Pass(std::chrono::seconds(3));
  EXPECT_FALSE(IsCurrentAfterAnswer());
  Ask();
  EXPECT_TRUE(IsCurrentAfterAnswer());
}

TEST_F(AbsenceWatchTest, ALostLinkEndsTheTrustAtOnce) {
  Ask();
  ASSERT_TRUE(IsCurrentAfterAnswer());
  Ask();
  env_.Pass(std::chrono::milliseconds(100));
  watch_.Poll(/*reaches_leader=*/false);
  EXPECT_FALSE(IsCurrentAfterAnswer());
  Ask();
  EXPECT_TRUE(IsCurrentAfterAnswer());
}

TEST_F(AbsenceWatchTest, ALeaderThatConfirmsNothingIsNoContact) {
  Ask();
  ASSERT_TRUE(IsCurrentAfterAnswer());
  for (int i = 0; i < 6; ++i) {
    Ask();
  }
  EXPECT_FALSE(contact_.Check());
}

}  // namespace
}  // namespace quorate::cluster
