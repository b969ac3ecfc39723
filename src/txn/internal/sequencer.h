// Sequencer decides for one partition which transaction comes next in the log.
//
// Runs on the partition's strand and never blocks. It verifies and appends in one task, so that
// each transaction is verified against every entry before its own: applied, committed, or in
// flight. The conflict window has the writes of all of them. Proposals leave it when leadership is
// lost, because they may never be committed.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "txn/internal/apply/applier.h"
#include "txn/internal/apply/shared_status.h"
#include "txn/internal/commit_answers.h"
#include "txn/internal/proposals.h"
#include "txn/internal/transaction_state.h"
#include "txn/internal/verification/commit_interest.h"
#include "txn/internal/verification/conflict_window.h"
#include "txn/internal/verification/unchanged_commits.h"
#include "txn/internal/verification/verifier.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

class Sequencer {
 public:
  using CommitDone = TransactionManager::CommitDone;
  using StatePtr = std::unique_ptr<Transaction::State>;

  // All outlive it. `window` has nothing above `applied`.
  Sequencer(const TransactionManagerDeps& deps, const TransactionManagerOptions& options,
            SharedStatus& status, const AppliedPosition& applied,
            std::unique_ptr<ConflictWindow> window, std::uint64_t history_hash);
  ~Sequencer();

  Sequencer(const Sequencer&) = delete;
  Sequencer& operator=(const Sequencer&) = delete;

  // TransactionManager::Commit(), on the strand.
  void Submit(StatePtr transaction, std::shared_ptr<CommitInterest> interest, CommitDone done);
  // TransactionManager::PendingCommit, on the strand. Has no effect after the answer.
  void Withdraw(const CommitInterest& interest, bool give_up);
  void WaitWritable(Callback<Status> done);
  // Removes packs that no entry will name.
  void Discard(LocalPacks packs);
  // Answers with `reason` and discards the transaction with its packs.
  void Refuse(StatePtr transaction, CommitDone done, Error reason);

  // Whether an attempt with this id was submitted here and may still be committed and applied: it
  // waits, is in flight, or is unknown since leadership was lost.
  bool MayStillCommit(std::string_view id) const;
  // Returns why an attempt with this id was aborted here lately; null if none was.
  const AbortedTransaction* FindAbort(std::string_view id) const;
  void NoteAbort(const TransactionId& id, const Error& reason);

  // The log committed `entry`. Acknowledges it if this replica proposed it, and returns what the
  // applier needs. kCorruption: the entry cannot be decoded.
  Result<ApplyItem> Committed(consensus::Entry entry);
  // More is applied: makes space, and lets waiting transactions continue.
  void OnApplied();

  void Leading(Lsn no_op);
  void Following(ReplicaId leader);

  // Evicts what has become too old. Called periodically, for partitions without traffic.
  void TrimWindow();

  // Refuses the transactions that wait to be appended. Later ones may wait again.
  void RefuseWaiting(const Error& reason);
  // Fails the callers of WaitWritable().
  void RefuseWritableWaiters(const Error& reason);
  // Refuses waiting and all later transactions.
  void Close(Error reason);
  // The log will report no more commits: the outcome of pending entries is unknown.
  void Abandon();
  // Returns true if no accepted transaction waits for the log.
  bool drained() const;

 private:
  // A commit that waits for the term fence, or for space among those in flight.
  struct Waiting {
    StatePtr transaction;
    CommitDone done;
    std::shared_ptr<CommitInterest> interest;
    std::chrono::nanoseconds since;
  };
  struct Instruments;

  bool writable() const QUORATE_REQUIRES(strand_);
  Status CheckTaken(const Waiting& commit) const QUORATE_REQUIRES(strand_);
  bool NeedsNoSpace(const Transaction::State& transaction) QUORATE_REQUIRES(strand_);
  // Returns false if the log has no space. The transaction then waits again, before all others.
  bool Process(Waiting commit) QUORATE_REQUIRES(strand_);
  std::optional<Lsn> FindUse(std::string_view id) const QUORATE_REQUIRES(strand_);
  Proposals::Proposal* FindPending(std::string_view id) QUORATE_REQUIRES(strand_);
  void Join(Proposals::Proposal& first, Waiting repeat) QUORATE_REQUIRES(strand_);
  Status CheckAdmission(const Transaction::State& transaction) const QUORATE_REQUIRES(strand_);
  LogRecord MakeRecord(Transaction::State& transaction, Verdict& verdict) const
      QUORATE_REQUIRES(strand_);
  HistoryLink LinkOf(const LogRecord& record) const QUORATE_REQUIRES(strand_);
  bool Append(Waiting commit, Verdict verdict) QUORATE_REQUIRES(strand_);
  void FinishUnchanged(Waiting commit, Verdict verdict) QUORATE_REQUIRES(strand_);
  void DiscardPacksOf(Transaction::State& transaction) QUORATE_REQUIRES(strand_);
  void LeavePendingUnknown() QUORATE_REQUIRES(strand_);
  void FailUnchanged(const Error& reason) QUORATE_REQUIRES(strand_);
  void DropFromWindow(Lsn lsn) QUORATE_REQUIRES(strand_);
  void PassFence() QUORATE_REQUIRES(strand_);
  void ProcessWaiting() QUORATE_REQUIRES(strand_);
  void Trim() QUORATE_REQUIRES(strand_);
  void Publish() QUORATE_REQUIRES(strand_);

  void ForgetChecks(Transaction::State& transaction) const
      QUORATE_REQUIRES(strand_);  // injected_bugs.cc

  const TransactionManagerDeps& deps_;
  const TransactionManagerOptions& options_;
  env::Strand& strand_;
  SharedStatus& status_;
  const AppliedPosition& applied_;  // Advances on the strand only.
  const std::unique_ptr<Instruments> instruments_;

  const std::unique_ptr<ConflictWindow> window_ QUORATE_GUARDED_BY(strand_);
  Lsn committed_ QUORATE_GUARDED_BY(strand_);
  std::uint64_t committed_hash_ QUORATE_GUARDED_BY(strand_);  // Of the history up to there,
  std::uint64_t appended_hash_ QUORATE_GUARDED_BY(strand_) =
      0;                                                  // and up to the last pending proposal.
  std::optional<Lsn> no_op_ QUORATE_GUARDED_BY(strand_);  // Set while leading.
  ReplicaId leader_ QUORATE_GUARDED_BY(strand_);          // While following; 0 if unknown.
  std::optional<Error> closed_ QUORATE_GUARDED_BY(strand_);

  std::deque<Waiting> waiting_ QUORATE_GUARDED_BY(strand_);
  bool log_is_full_ QUORATE_GUARDED_BY(strand_) = false;  // It refused the first of them.
  std::vector<Callback<Status>> writable_waiters_ QUORATE_GUARDED_BY(strand_);
  CommitAnswers answers_ QUORATE_GUARDED_BY(strand_);
  Proposals proposals_ QUORATE_GUARDED_BY(strand_);
  UnchangedCommits unchanged_ QUORATE_GUARDED_BY(strand_);
};

}  // namespace quorate::txn::internal
