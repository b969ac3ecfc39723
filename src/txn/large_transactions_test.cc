// What may happen on the partition's strand while the storage strand works on a large transaction.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "txn/internal/formats/entry_codec.h"
#include "txn/testing/scripted_log.h"
#include "txn/testing/world.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {
namespace {

class LargeTransactionsTest : public ::testing::Test {
 protected:
  using Words = std::vector<std::string>;
  static constexpr RepositoryId kId{1};
  static constexpr int kMany = 100;

  void SetUp() override {
    TransactionManagerOptions options = WithoutTail();
    options.small_bytes_max = 1000;
    world_ = std::make_unique<World>(mode_, std::nullopt, options);
    ASSERT_TRUE(world_->Open());
    world_->Run();
    world_->RunOnStrand([this] { log().Lead(); });
    Transaction create = manager().Begin({}).value();
    ASSERT_TRUE(create.StageRepositoryCreate(kId, git::ObjectFormat::kSha1, "refs/heads/main"));
    manager().Commit(std::move(create), [](const Result<CommitOutcome>&) {});
    CommitLog();
  }

  ScriptedLog& log() { return mode_.log(); }
  TransactionManager& manager() { return world_->manager(); }
  static std::string Name(int number) { return "refs/heads/" + std::to_string(number); }

  // Runs nothing. The next task on the strand comes before the verdict about a large transaction.
  TransactionManager::PendingCommit Create(int count, std::string id = "") {
    TransactionOptions options;
    options.id = std::move(id);
    Transaction transaction = manager().Begin(options).value();
    for (int i = 0; i < count; ++i) {
      EXPECT_TRUE(transaction.StageRef(
          {.repository = kId, .name = Name(i), .expected = {}, .value = ValueOf('A')}));
    }
    return manager().Commit(std::move(transaction), [this, count](const auto& outcome) {
      answers_.push_back(std::to_string(count) + " " +
                         std::string(outcome ? "committed" : CodeName(outcome.error().code())));
    });
  }
  void CommitLog() {
    world_->Run();
    world_->RunOnStrand([this] { log().Commit(log().uncommitted()); });
  }
  // Another leader creates references, and this replica leads again.
  void LoseTo(int count) {
    internal::LogRecord record;
    record.transaction_id = std::string(kTransactionIdBytes, 'o');
    record.time_unix_micros = world_->env().WallUnix().count();
    for (int i = 0; i < count; ++i) {
      record.changes.emplace_back(internal::RefChange{
          .repository = kId, .name = Name(i), .before = {}, .after = ValueOf('B')});
    }
    log().Depose();
    log().Replace(internal::EncodeRecord(std::move(record)));
    log().Lead();
  }

  ScriptedMode mode_;
  std::unique_ptr<World> world_;
  Words answers_;
};

TEST_F(LargeTransactionsTest, ASmallOneTakesOneTask) {
  Create(1);
  world_->RunOnStrand([this] { EXPECT_EQ(log().uncommitted(), 1U); });
}

TEST_F(LargeTransactionsTest, TheStrandIsFreeAndLaterOnesKeepTheirTurn) {
  Create(kMany);
  Create(1);
  world_->RunOnStrand([this] { EXPECT_EQ(log().uncommitted(), 0U); });
  CommitLog();
  EXPECT_EQ(answers_, (Words{"1 conflict", "100 committed"}));
  EXPECT_EQ(manager().status().window_keys, 0U);
}

TEST_F(LargeTransactionsTest, AVerdictDoesNotOutliveItsTerm) {
  Create(kMany);
  world_->RunOnStrand([this] { LoseTo(1); });
  CommitLog();
  EXPECT_EQ(answers_, Words{"100 unavailable"});
  EXPECT_FALSE(manager().status().fenced);
}

TEST_F(LargeTransactionsTest, TheNextLeaderKnowsAnEntryThatItWasStillDecoding) {
  world_->RunOnStrand([this] {
    LoseTo(kMany);
    EXPECT_EQ(manager().status().window_keys, 0U);
    Create(1);
  });
  EXPECT_EQ(answers_, Words{"1 conflict"});
}

TEST_F(LargeTransactionsTest, ARepeatSharesTheFateOfTheFirstAttempt) {
  Create(kMany, std::string(kTransactionIdBytes, 'i'));
  Create(kMany, std::string(kTransactionIdBytes, 'i'));
  while (log().uncommitted() == 0) {
    ASSERT_TRUE(world_->env().RunOne());
  }
  world_->RunOnStrand([this] { log().Depose(); });
  EXPECT_EQ(answers_, (Words{"100 outcome_unknown", "100 outcome_unknown"}));
  EXPECT_EQ(manager().status().window_keys, 0U);
}

TEST_F(LargeTransactionsTest, ItIsInFlightWhileItIsVerified) {
  const std::string id(kTransactionIdBytes, 'i');
  std::optional<TransactionOutcome::State> state;
  manager().FindOutcome(id, [&state](const auto& found) { state = found.value().state; });
  Create(kMany, id);
  world_->Run();
  EXPECT_EQ(state, TransactionOutcome::State::kInFlight);
}

TEST_F(LargeTransactionsTest, ItCanBeCancelledUntilTheAppend) {
  TransactionManager::PendingCommit pending = Create(kMany);
  world_->RunOnStrand([&pending] { pending.Cancel(); });
  EXPECT_EQ(answers_, Words{"100 cancelled"});
  EXPECT_EQ(log().uncommitted(), 0U);
}

TEST_F(LargeTransactionsTest, AStopWaitsForIt) {
  Create(kMany);
  manager().Stop([this] { answers_.emplace_back("stopped"); });
  world_->Run();
  EXPECT_EQ(answers_, (Words{"100 unavailable", "stopped"}));
}

}  // namespace
}  // namespace quorate::txn
