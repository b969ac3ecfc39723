#include "service/push/default_branch.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "cluster/common/head_choice.h"
#include "service/commands/configure.h"
#include "service/commands/repository_commands.h"
#include "service/commands/transact.h"
#include "service/testing/service_world.h"
#include "txn/blocking.h"

namespace quorate::service {
namespace {

class GuessedHeadTest : public ServiceTest {
 protected:
  GuessedHeadTest() { EXPECT_EQ(HeadAfterPushOf("topic"), "refs/heads/topic"); }

  txn::Snapshot State() { return txn::AwaitSnapshot(repository_->transactions()).value(); }
  std::string HeadAfterPushOf(const std::string& branch) {
    EXPECT_EQ(Verdict(Push(ann_, FullBranchName(branch), Commit(branch))), "ok");
    return State().FindRepository(repository_->id()).value()->head.symref;
  }
};

TEST_F(GuessedHeadTest, ItMovesOnlyToMain) {
  EXPECT_EQ(HeadAfterPushOf("other"), "refs/heads/topic");
  EXPECT_EQ(HeadAfterPushOf("main"), "refs/heads/main");
}

TEST_F(GuessedHeadTest, ItStaysOnceConfirmed) {
  ASSERT_TRUE(SetDefaultBranch(services(), ann_, *repository_, "topic"));
  EXPECT_EQ(HeadAfterPushOf("main"), "refs/heads/topic");
}

TEST_F(GuessedHeadTest, ItStaysAtAProtectedBranch) {
  ASSERT_TRUE(
      Configure(services(), ann_, *repository_,
                {{.name = "protect.refs/heads/t*.push", .values = {"writers"}, .expected = {}}}));
  EXPECT_EQ(HeadAfterPushOf("main"), "refs/heads/topic");
}

TEST_F(GuessedHeadTest, ItStaysInARepositoryOfAnEarlierRelease) {
  ASSERT_TRUE(
      Transact(services(), ann_, Action::kConfigure, *repository_, [](txn::Transaction& change) {
        return change.StageKey(std::string(cluster::kHeadChoiceKey), std::nullopt, std::nullopt);
      }));
  EXPECT_EQ(HeadAfterPushOf("main"), "refs/heads/topic");
}

TEST_F(GuessedHeadTest, ItStaysWhereAnEarlierReleaseHasMovedIt) {
  ASSERT_TRUE(Transact(
      services(), ann_, Action::kConfigure, *repository_, [this](txn::Transaction& change) {
        return change.StageHead(repository_->id(),
                                {.id = {}, .peeled = {}, .symref = "refs/heads/other"});
      }));
  EXPECT_EQ(HeadAfterPushOf("main"), "refs/heads/other");
}

TEST_F(GuessedHeadTest, ItStaysAfterADayOrUnderAWrongClock) {
  const auto moves_after = [this](int hours) {
    return IsHeadRecentGuess(State(), repository_->id(),
                             world_.clock.WallUnix() + std::chrono::hours(hours))
        .value();
  };
  EXPECT_TRUE(moves_after(23));
  EXPECT_FALSE(moves_after(25));
  EXPECT_FALSE(moves_after(-25));
}

}  // namespace
}  // namespace quorate::service
