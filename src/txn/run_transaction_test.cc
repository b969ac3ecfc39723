#include "txn/run_transaction.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

#include "txn/testing/threaded_partition.h"

namespace quorate::txn {
namespace {

class RunTransactionTest : public ::testing::Test {
 protected:
  using Outcome = Result<CommitOutcome>;

  static Status Append(Transaction& transaction) {
    const std::string before = QUORATE_TRY(transaction.FindKey("marks")).value_or("");
    return transaction.StageKey("marks", std::nullopt, before + "x");
  }
  std::size_t CountMarks() { return partition_.Read()->FindKey("marks")->value_or("").size(); }

  // A rival commits between the snapshot and the commit of so many attempts.
  StageChanges LoseRaces(int races) {
    return [this, races](Transaction& transaction) {
      EXPECT_TRUE(++attempts_ > races || RunTransaction(manager_, {}, Append));
      return Append(transaction);
    };
  }

  // A tentative run whose n-th wait ends with this error, after it has had its effect.
  static RunOptions Spoil(int wait, Code code) {
    return {.is_tentative = true,
            .await = [wait, code](const RunOptions::StartStep& start) mutable {
              const auto answer = env::Await<Outcome>(start);
              return --wait == 0 ? Error(code, "spoiled") : answer;
            }};
  }

  ThreadedNode node_;
  ThreadedPartition partition_{node_};
  TransactionManager& manager_ = partition_.manager();
  int attempts_ = 0;
};

TEST_F(RunTransactionTest, RepeatsLostRacesAndWaitsForApply) {
  const Outcome outcome = RunTransaction(manager_, {}, LoseRaces(40));
  ASSERT_TRUE(outcome);
  EXPECT_GE(manager_.LocalSnapshot()->lsn(), outcome->lsn);
  EXPECT_EQ(attempts_, 41);
  EXPECT_EQ(CountMarks(), 41U);
}

TEST_F(RunTransactionTest, OneAttemptReportsItsLostRace) {
  EXPECT_EQ(RunTransaction(manager_, OneAttempt(), LoseRaces(1)).error().code(), Code::kConflict);
  EXPECT_EQ(CountMarks(), 1U);
}

TEST_F(RunTransactionTest, AFailedPreconditionIsFinal) {
  ASSERT_TRUE(RunTransaction(manager_, {}, Append));
  const Outcome outcome = RunTransaction(manager_, {}, [this](Transaction& transaction) {
    ++attempts_;
    return transaction.StageKey("marks", std::optional<std::string>("other"), "new");
  });
  EXPECT_EQ(outcome.error().code(), Code::kConflict);
  EXPECT_EQ(attempts_, 1);
}

TEST_F(RunTransactionTest, OnlyATentativeRefusalIsCheckedAgain) {
  const auto refuse = [this](Transaction&) {
    return Error(Code::kConflict, std::to_string(++attempts_));
  };
  EXPECT_EQ(RunTransaction(manager_, {}, refuse).error().message(), "1");
  EXPECT_EQ(RunTransaction(manager_, {.is_tentative = true}, refuse).error().message(), "3");
}

TEST_F(RunTransactionTest, AFailedWaitForApplyIsStillACommit) {
  EXPECT_TRUE(RunTransaction(manager_, Spoil(2, Code::kUnavailable), Append));
  EXPECT_EQ(CountMarks(), 1U);
}

TEST_F(RunTransactionTest, AnUnknownOutcomeIsNotRepeatedUnasked) {
  EXPECT_EQ(RunTransaction(manager_, Spoil(1, Code::kOutcomeUnknown), Append).error().code(),
            Code::kOutcomeUnknown);
  EXPECT_EQ(CountMarks(), 1U);
}

TEST_F(RunTransactionTest, ARecoveredRunCommitsOnce) {
  RunOptions options = Spoil(1, Code::kOutcomeUnknown);
  options.recovers = [](const Error&) { return true; };
  EXPECT_TRUE(RunTransaction(manager_, options, Append));
  EXPECT_EQ(CountMarks(), 1U);
}

TEST_F(RunTransactionTest, ARefusalAfterAnUnknownOutcomeStaysUnknown) {
  RunOptions options = Spoil(1, Code::kOutcomeUnknown);
  options.recovers = [this](const Error&) {
    env::AwaitDone([this](env::Task done) { manager_.Stop(std::move(done)); });
    return true;
  };
  EXPECT_EQ(RunTransaction(manager_, options, Append).error().code(), Code::kOutcomeUnknown);
}

TEST_F(RunTransactionTest, ThreadsAndCallbacksLoseNoUpdate) {
  constexpr std::size_t kEach = 8;
  const auto strand = node_.storage.NewStrand();
  std::vector<env::Future<Outcome>> started(kEach);
  std::vector<std::jthread> threads;
  for (env::Future<Outcome>& outcome : started) {
    threads.emplace_back([this] { EXPECT_TRUE(RunTransaction(manager_, {}, Append)); });
    StartTransaction(manager_, {}, Append, strand.get(), outcome.NewCallback());
  }
  threads.clear();
  for (env::Future<Outcome>& outcome : started) {
    EXPECT_TRUE(outcome.get());
  }
  EXPECT_EQ(CountMarks(), 2 * kEach);
}

}  // namespace
}  // namespace quorate::txn
