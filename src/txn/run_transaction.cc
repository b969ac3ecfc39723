#include "txn/run_transaction.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "env/stage_times.h"
#include "txn/conflict.h"

namespace quorate::txn {
namespace {

// A conflict without a winner is a failed precondition: the snapshot itself contradicts the transaction.
bool IsLostRace(const Error& error) {
  const Conflicts* const conflicts = ConflictOf(error);
  const auto has_winner = [](const Conflict& one) { return one.winner.has_value(); };
  return IsOutdated(error) ||
         (conflicts != nullptr && std::ranges::any_of(conflicts->all, has_winner));
}

// The steps of one run. Its driver calls Prepare(), Start() and Take() in turn, until there is a result.
class TransactionRun {
 public:
  TransactionRun(TransactionManager& manager, RunOptions options, StageChanges stage)
      : manager_(manager), options_(std::move(options)), stage_(std::move(stage)) {
    begin_.actor = options_.actor;
    begin_.isolation = options_.isolation;
    begin_.id = options_.id;
    if (begin_.id.empty() && options_.recovers) {
      begin_.id = manager.NewTransactionId().bytes;
      begin_.named_by = NamedBy::kServer;
    }
  }

  const RunOptions& options() const { return options_; }
  bool is_done() const { return step_ == Step::kDone; }
  Result<CommitOutcome> TakeResult() { return std::move(result_); }

  // Blocks. Returns false if the run has ended.
  bool Prepare() {
    if (step_ == Step::kBarrier && (options_.is_tentative || manager_.CurrentLsn())) {
      step_ = Step::kCommit;
    }
    if (step_ == Step::kCommit || step_ == Step::kWinners) {
      Begin();
    }
    return !is_done();
  }

  std::optional<TransactionManager::PendingCommit> Start(TransactionManager::CommitDone done) {
    if (transaction_) {
      return manager_.Commit(*std::exchange(transaction_, std::nullopt), std::move(done));
    }
    auto read = [done = std::move(done)](const Result<Snapshot>& snapshot) mutable {
      std::move(done)(snapshot ? Result<CommitOutcome>(CommitOutcome()) : snapshot.error());
    };
    if (step_ == Step::kApply && result_->lsn != Lsn{}) {
      manager_.ReadKnown(std::move(read), {.lsn = result_->lsn, .term = result_->term});
    } else {
      manager_.ReadSnapshot(std::move(read));
    }
    return std::nullopt;
  }

  void Take(Result<CommitOutcome> answer) {
    if (step_ == Step::kApply) {
      step_ = Step::kDone;  // Whatever the answer: the entry is committed.
    } else if (step_ == Step::kCommit) {
      TakeCommit(std::move(answer));
    } else if (answer) {
      step_ = step_ == Step::kWinners ? Step::kBarrier : Step::kCommit;
    } else if (answer.error().code() == Code::kOutcomeUnknown) {  // These steps change nothing.
      Fail(Error(Code::kUnavailable, answer.error().message()));
    } else {
      Fail(std::move(answer).error());
    }
  }

  void Cancel() {
    may_be_committed_ = may_be_committed_ || step_ == Step::kCommit;
    if (std::exchange(step_, Step::kDone) != Step::kApply) {
      Fail(Error(Code::kCancelled, "the transaction was cancelled"));
    }
  }

 private:
  // kWinners commits an empty transaction. Unlike a barrier, that waits for the entries in flight.
  enum class Step : std::uint8_t { kWinners, kBarrier, kCommit, kApply, kDone };

  void Begin() {
    const bool stages = step_ == Step::kCommit;
    Result<Transaction> begun = manager_.Begin(stages ? begin_ : TransactionOptions());
    if (!begun && begun.error().code() == Code::kAlreadyExists) {
      Succeed({});
    } else if (!begun) {
      Fail(std::move(begun).error());
    } else if (Status staged = stages ? stage_(*begun) : Ok(); !staged) {
      RepeatOrFail(std::move(staged).error(), /*lost_race=*/false);
    } else if (begun->is_open()) {
      transaction_ = *std::move(begun);
    } else {
      step_ = Step::kDone;
    }
  }

  void TakeCommit(Result<CommitOutcome> answer) {
    if (answer || answer.error().code() == Code::kAlreadyExists) {
      return Succeed(answer ? *std::move(answer) : CommitOutcome());
    }
    const Error& error = answer.error();
    may_be_committed_ = may_be_committed_ || error.code() == Code::kOutcomeUnknown;
    if (error.code() == Code::kConflict) {
      RepeatOrFail(error, IsLostRace(error));
    } else if (options_.recovers && options_.recovers(error)) {
      step_ = Step::kBarrier;
    } else {
      Fail(error);
    }
  }

  void RepeatOrFail(Error error, bool lost_race) {
    const auto now = std::chrono::steady_clock::now();
    deadline_ = deadline_.value_or(now + manager_.pace().Extend(options_.repeats_for));
    const bool may_help = std::exchange(options_.is_tentative, false) || lost_race;
    if (may_help && options_.repeats_for.count() > 0 && now < *deadline_) {
      step_ = lost_race ? Step::kWinners : Step::kBarrier;
    } else {
      Fail(std::move(error));
    }
  }

  void Succeed(CommitOutcome outcome) {
    result_ = std::move(outcome);
    step_ = options_.awaits_apply ? Step::kApply : Step::kDone;
  }

  void Fail(Error error) {
    result_ = may_be_committed_ ? Error(Code::kOutcomeUnknown, error.message()) : std::move(error);
    step_ = Step::kDone;
  }

  TransactionManager& manager_;
  RunOptions options_;
  const StageChanges stage_;
  TransactionOptions begin_;

  Step step_ = Step::kBarrier;
  std::optional<Transaction> transaction_;  // From Prepare() to Start().
  std::optional<std::chrono::steady_clock::time_point> deadline_;
  bool may_be_committed_ = false;
  Result<CommitOutcome> result_ = CommitOutcome();
};

void ContinueRun(const std::shared_ptr<TransactionRun>& run, env::Strand* strand,
                 TransactionManager::CommitDone done) {
  if (!run->Prepare()) {
    return std::move(done)(run->TakeResult());
  }
  run->Start([run, strand, done = std::move(done)](Result<CommitOutcome> answer) mutable {
    run->Take(std::move(answer));
    if (run->is_done()) {
      return std::move(done)(run->TakeResult());
    }
    QUORATE_CHECK(strand != nullptr);
    strand->Post(
        [=, done = std::move(done)]() mutable { ContinueRun(run, strand, std::move(done)); });
  });
}

}  // namespace

Result<CommitOutcome> RunTransaction(TransactionManager& manager, RunOptions options,
                                     StageChanges stage) {
  const env::StageTimer timer(env::Stage::kReplication);
  TransactionRun run(manager, std::move(options), std::move(stage));
  while (run.Prepare()) {
    std::optional<TransactionManager::PendingCommit> pending;
    const RunOptions::StartStep start = [&](auto done) { pending = run.Start(std::move(done)); };
    if (run.options().await) {
      run.Take(run.options().await(start));
    } else if (auto answer = env::Await<Result<CommitOutcome>>(
                   {.cancelled = run.options().cancelled}, start)) {
      run.Take(*std::move(answer));
    } else {
      run.Cancel();
      if (pending) {
        pending->GiveUp();
      }
    }
  }
  return run.TakeResult();
}

void StartTransaction(TransactionManager& manager, RunOptions options, StageChanges stage,
                      env::Strand* strand, TransactionManager::CommitDone done) {
  ContinueRun(std::make_shared<TransactionRun>(manager, std::move(options), std::move(stage)),
              strand, std::move(done));
}

}  // namespace quorate::txn
