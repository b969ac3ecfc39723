// Calls of a TransactionManager for threads that may wait for its group.
#pragma once

#include <chrono>
#include <future>
#include <stop_token>
#include <utility>

#include "base/result.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

// ReadSnapshot(), and Commit(), which return when it is done.
inline Result<Snapshot> AwaitSnapshot(TransactionManager& transactions) {
  std::promise<Result<Snapshot>> done;
  transactions.ReadSnapshot([&done](Result<Snapshot> read) { done.set_value(std::move(read)); });
  return done.get_future().get();
}
inline Result<Snapshot> AwaitSnapshot(TransactionManager& transactions,
                                      const std::stop_token& cancelled) {
  std::promise<Status> done;
  std::future<Status> current = done.get_future();
  transactions.ReadSnapshot([done = std::move(done)](const Result<Snapshot>& read) mutable {
    done.set_value(read ? Ok() : Status(read.error()));
  });
  while (current.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
    if (cancelled.stop_requested()) {
      return Error(Code::kCancelled, "the read was cancelled");
    }
  }
  QUORATE_TRY(current.get());
  return transactions.LocalSnapshot();
}
inline Result<CommitOutcome> AwaitCommit(TransactionManager& transactions,
                                         Transaction transaction) {
  std::promise<Result<CommitOutcome>> done;
  transactions.Commit(std::move(transaction), [&done](Result<CommitOutcome> outcome) {
    done.set_value(std::move(outcome));
  });
  return done.get_future().get();
}

}  // namespace quorate::txn
