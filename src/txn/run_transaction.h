// RunTransaction() is the one way to change a partition, except for pushes and batches (docs/decisions/0061).
//
//   read barrier ──► stage ──► commit ──► wait for apply
//         ▲                      │ lost a race
//         └─ wait for the winner ┘
//
// It has three results:
//   an outcome        committed, even if this replica could not apply the entry in time
//   kOutcomeUnknown   it may be committed, now or later
//   any other error   refused: nothing was done
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/result.h"
#include "env/strand.h"
#include "env/wait.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

// Runs once for each attempt. An error refuses the change. If there is nothing to do, it returns Transaction::Abort().
using StageChanges = std::function<Status(Transaction&)>;

struct RunOptions {
  std::string actor = "quorate";
  Isolation isolation = Isolation::kSnapshot;
  std::string id{};  // If a transaction with this id is committed, the run succeeds with LSN 0.
  // The first attempt has no barrier. If it is refused, a second one has.
  bool is_tentative = false;
  // From the first lost race, among fast nodes. After that the result is kConflict. 0: there is one attempt.
  std::chrono::seconds repeats_for{20};
  bool awaits_apply = true;

  // The rest is only for RunTransaction().
  env::Cancelled cancelled{};
  // Called if a commit fails without a conflict; may block. True asks for another attempt, with the same id.
  std::function<bool(const Error&)> recovers{};
  // Replaces env::Await(), so that a fiber can release its thread. `cancelled` then has no effect.
  using StartStep = std::function<void(TransactionManager::CommitDone)>;
  std::function<Result<CommitOutcome>(const StartStep&)> await{};
};

// One attempt on this replica's state, for a caller that has decided by that state before the transaction.
inline RunOptions OneAttempt(Isolation isolation = Isolation::kSnapshot) {
  return {.isolation = isolation, .is_tentative = true, .repeats_for = {}, .awaits_apply = false};
}

// Blocks.
Result<CommitOutcome> RunTransaction(TransactionManager& manager, RunOptions options,
                                     StageChanges stage);

// The same without a waiting thread. It may stage during this call, and later on `strand`, which may be null
// for OneAttempt(). `done` runs there or on the partition's strand.
void StartTransaction(TransactionManager& manager, RunOptions options, StageChanges stage,
                      env::Strand* strand, TransactionManager::CommitDone done);

inline Status StatusOf(const Result<CommitOutcome>& outcome) {
  return outcome ? Ok() : Status(outcome.error());
}

// For a step after a commit, whose own error would promise that nothing was done.
template <class T>
Result<T> AfterCommit(Result<T> step) {
  if (step) {
    return step;
  }
  return Error(Code::kOutcomeUnknown,
               "the change is committed, but a later step has failed: " + step.error().message());
}

}  // namespace quorate::txn
