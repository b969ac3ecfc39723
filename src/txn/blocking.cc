#include "txn/blocking.h"

#include <algorithm>
#include <chrono>

#include "txn/conflict.h"

namespace quorate::txn {

Result<CommitOutcome> AwaitCommit(TransactionManager& transactions, Transaction transaction) {
  auto outcome = env::Await<Result<CommitOutcome>>(
      [&](auto done) { transactions.Commit(std::move(transaction), std::move(done)); });
  if (!outcome) {
    AwaitWinners(transactions, outcome.error());
  }
  return outcome;
}

void AwaitWinners(TransactionManager& transactions, const Error& refusal) {
  using namespace std::chrono_literals;
  const Conflicts* const conflicts = ConflictOf(refusal);
  if (conflicts == nullptr) {
    return;
  }
  Lsn last;
  for (const Conflict& conflict : conflicts->all) {
    last = std::max(last, conflict.winner ? conflict.winner->lsn : Lsn{});
  }
  // The read makes a follower apply at once. The timeout is for a winner that is lost with its leader.
  env::RetryUntil(
      {.pause = 1ms, .pause_max = 50ms, .timeout = transactions.pace().Extend(1s)},
      [&] { return transactions.status().applied >= last || !AwaitSnapshot(transactions); });
}

}  // namespace quorate::txn
