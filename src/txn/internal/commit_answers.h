// CommitAnswers ends transactions: it answers the caller of Commit() and counts the outcome,
// discards the packs of a transaction that has no entry, and remembers why a transaction with a
// client's own id was aborted.
//
// Runs on the partition's strand.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "env/metrics.h"
#include "txn/internal/apply/applier.h"
#include "txn/internal/verification/recent_aborts.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

Error AlreadyCommitted(const TransactionId& id, Lsn lsn);
Error LeadershipLost();

class CommitAnswers {
 public:
  using CommitDone = TransactionManager::CommitDone;

  // `deps` outlives it.
  CommitAnswers(const TransactionManagerDeps& deps, std::size_t aborts_kept_max);

  CommitAnswers(const CommitAnswers&) = delete;
  CommitAnswers& operator=(const CommitAnswers&) = delete;

  // `done` is null if no caller waits any more.
  void Answer(CommitDone done, Result<CommitOutcome> result);
  // Counts the answers to commits that change nothing. May be called when this is gone.
  std::function<void(const Status&)> CountUnchanged() const;

  // Removes the packs on the storage strand: the partition's strand does not wait for the disk.
  void Discard(LocalPacks packs);

  void NoteAbort(const TransactionId& id, const Error& reason);
  // Null if no attempt was aborted here lately.
  const AbortedTransaction* FindAbort(std::string_view id) const { return aborts_.Find(id); }

 private:
  const TransactionManagerDeps& deps_;
  env::Counter& committed_;  // The most frequent outcome is not looked up each time.
  RecentAborts aborts_;
};

}  // namespace quorate::txn::internal
