// Calls of a TransactionManager for threads that may wait for its group.
#pragma once

#include <stop_token>
#include <utility>

#include "base/result.h"
#include "env/wait.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

// ReadSnapshot(), and Commit(), which return when it is done.
inline Result<Snapshot> AwaitSnapshot(TransactionManager& transactions) {
  return env::Await<Result<Snapshot>>(
      [&](auto done) { transactions.ReadSnapshot(std::move(done)); });
}
inline Result<Snapshot> AwaitSnapshot(TransactionManager& transactions,
                                      const std::stop_token& cancelled) {
  const auto read = [&](auto done) { transactions.ReadSnapshot(std::move(done)); };
  return env::Await<Result<Snapshot>>({.cancelled = env::OnStop(cancelled)}, read)
      .value_or(Error(Code::kCancelled, "the read was cancelled"));
}
// After a conflict it calls AwaitWinners().
Result<CommitOutcome> AwaitCommit(TransactionManager& transactions, Transaction transaction);

// Waits, with a timeout, until the entries that won a conflict are applied here. Before that every new attempt
// loses again, and a slow commit would outlast any number of them. Returns at once for other errors.
void AwaitWinners(TransactionManager& transactions, const Error& refusal);

}  // namespace quorate::txn
