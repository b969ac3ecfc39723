// One commit of a transaction that a test has staged itself. Blocks.
#pragma once

#include <utility>

#include "env/wait.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

inline Result<CommitOutcome> AwaitCommit(TransactionManager& transactions,
                                         Transaction transaction) {
  return env::Await<Result<CommitOutcome>>(
      [&](auto done) { transactions.Commit(std::move(transaction), std::move(done)); });
}

}  // namespace quorate::txn
