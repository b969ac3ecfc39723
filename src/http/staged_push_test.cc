// What happens between the validation of a push and its commit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "git/testing/pack_builder.h"
#include "http/testing/server_world.h"
#include "service/push/push.h"
#include "txn/conflict.h"

namespace quorate::http {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class StagedPushTest : public ServerTest {
 protected:
  StagedPushTest() {
    QUORATE_CHECK(world_.Create("a").has_value());
    EXPECT_THAT(Update(kZero, first_), HasSubstr("ok refs/heads/main"));
    Configure("protect.refs%2Fheads%2Fmain.push", "writers");  // Nobody may force it.
  }

  static git::SmallPush Commit(const std::string& text, const git::SmallPush* parent) {
    return git::MakeSmallPush(
        git::ObjectFormat::kSha1, text,
        parent == nullptr ? std::vector<git::ObjectId>() : std::vector{parent->commit});
  }
  // Another client moves main.
  std::string Update(const std::string& from, const git::SmallPush& to) {
    return Push({from + " " + to.commit.ToHex() + " refs/heads/main"}, to.pack);
  }
  void Configure(const std::string& variable, const std::string& value) {
    EXPECT_THAT(Json("PUT", "/api/v1/repositories/a/config/" + variable,
                     R"({"values":[")" + value + R"("]})"),
                StartsWith("200"));
  }

  // As the server does before it checks a pack or stages a push.
  void WaitForApplied() { EXPECT_TRUE(cluster::World::Read(*world_.Find("a").value(), "any key")); }

  // A push of main whose pack has been checked.
  std::unique_ptr<service::Push> Receive(const git::ObjectId& from, const git::SmallPush& to) {
    git::PushRequest request;
    request.commands.push_back({.old_id = from, .new_id = to.commit, .ref = "refs/heads/main"});
    auto push = std::make_unique<service::Push>(world_.Find("a").value(), std::move(request),
                                                std::string(16, 'p'), txn::NamedBy::kServer);
    WaitForApplied();
    push->WritePack(to.pack);
    push->FinishPack();
    return push;
  }
  Result<std::optional<txn::Transaction>> Stage(service::Push& push) {
    WaitForApplied();
    return push.Stage({.actor = "ann", .is_among = [](const auto&) { return true; }});
  }
  // Why the staged transaction is not committed.
  Error Refusal(txn::Transaction transaction) {
    auto [done, outcome] = cluster::World::Promise<Result<txn::CommitOutcome>>();
    world_.Find("a").value()->transactions().Commit(std::move(transaction), std::move(done));
    const Result<txn::CommitOutcome> committed = outcome.get();
    return committed ? Error(Code::kInternal, "it is committed") : committed.error();
  }

  const git::SmallPush first_ = Commit("first", nullptr);
  const git::SmallPush second_ = Commit("second", &first_);
  const git::SmallPush aside_ = Commit("aside", &first_);
};

// Without the old commit nobody can tell whether the push is forced.
TEST_F(StagedPushTest, IsOutdatedIfItsUnknownOldCommitArrives) {
  const auto push = Receive(second_.commit, aside_);
  auto staged = Stage(*push);
  ASSERT_TRUE(staged && staged->has_value());

  ASSERT_THAT(Update(first_.commit.ToHex(), second_), HasSubstr("ok refs/heads/main"));

  const Error refusal = Refusal(**std::move(staged));
  EXPECT_TRUE(txn::IsOutdated(refusal)) << refusal.ToString();
}

TEST_F(StagedPushTest, IsOutdatedIfTheRulesChange) {
  const auto push = Receive(first_.commit, second_);
  auto staged = Stage(*push);
  ASSERT_TRUE(staged && staged->has_value());

  Configure("protect.refs%2Fheads%2Fmain.push", "nobody");

  const Error refusal = Refusal(**std::move(staged));
  EXPECT_TRUE(txn::IsOutdated(refusal)) << refusal.ToString();
}

TEST_F(StagedPushTest, IsNotStagedIfItsPackWasCheckedByOtherSettings) {
  const auto push = Receive(first_.commit, second_);

  Configure("receive.fsck.missingEmail", "error");

  const auto staged = Stage(*push);
  ASSERT_FALSE(staged);
  EXPECT_EQ(staged.error().code(), Code::kConflict);
}

}  // namespace
}  // namespace quorate::http
