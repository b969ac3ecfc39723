// Sequencer decides for one partition which transaction comes next in the log.
//
// Runs on the partition's strand and never blocks. It verifies and appends one at a time, so that
// each transaction is verified against every entry before its own: applied, committed, or in
// flight. The conflict window has the writes of all of them. Proposals leave it when leadership is
// lost, because they may never be committed.
//
// A small transaction takes one task. A large one is verified off the strand, and later ones wait for it.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "txn/internal/apply/applier.h"
#include "txn/internal/apply/shared_status.h"
#include "txn/internal/commit_answers.h"
#include "txn/internal/large_work.h"
#include "txn/internal/proposals.h"
#include "txn/internal/transaction_state.h"
#include "txn/internal/verification/commit_interest.h"
#include "txn/internal/verification/conflict_window.h"
#include "txn/internal/verification/prepared_entry.h"
#include "txn/internal/verification/unchanged_commits.h"
#include "txn/internal/window_queue.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

class Sequencer {
 public:
  using CommitDone = TransactionManager::CommitDone;
  using StatePtr = std::unique_ptr<Transaction::State>;
  // Receives the committed entries in order, for the applier. kCorruption: one cannot be decoded.
  using Deliver = std::function<void(Result<ApplyItem>)>;

  // All outlive it. `window` has nothing above `applied`.
  Sequencer(const TransactionManagerDeps& deps, const TransactionManagerOptions& options,
            SharedStatus& status, const AppliedPosition& applied,
            std::unique_ptr<ConflictWindow> window, std::uint64_t history_hash, LargeWork& large,
            Deliver deliver);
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

  // Runs `done` as soon as no large transaction or entry occupies the conflict window.
  void WhenSettled(Callback<> done);
  // Whether an attempt with this id was submitted here and may still be committed and applied: it
  // waits, is in flight, or is unknown since leadership was lost. REQUIRES: called by WhenSettled().
  bool MayStillCommit(std::string_view id) const;
  // Returns why an attempt with this id was aborted here lately; null if none was.
  const AbortedTransaction* FindAbort(std::string_view id) const;
  void NoteAbort(const TransactionId& id, const Error& reason);

  // The log committed `entry`. Acknowledges it if this replica proposed it, and delivers it.
  void Committed(consensus::Entry entry);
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
  void Process(Waiting commit) QUORATE_REQUIRES(strand_);
  void OnPrepared(Waiting commit, Result<PreparedEntry> entry);
  void RefuseVerifying(const Error& reason) QUORATE_REQUIRES(strand_);
  void OnWindowIdle();
  void PassOn(ApplyItem item, bool is_new) QUORATE_REQUIRES(strand_);
  void Destroy(StatePtr transaction) QUORATE_REQUIRES(strand_);
  std::optional<Lsn> FindUse(std::string_view id) const QUORATE_REQUIRES(strand_);
  Proposals::Proposal* FindPending(std::string_view id) QUORATE_REQUIRES(strand_);
  void Join(Proposals::Proposal& first, Waiting repeat) QUORATE_REQUIRES(strand_);
  void JoinWaitingRepeats(const TransactionId& id) QUORATE_REQUIRES(strand_);
  Status CheckAdmission(const Transaction::State& transaction) const QUORATE_REQUIRES(strand_);
  LogRecord BeginRecord(const Transaction::State& transaction) const QUORATE_REQUIRES(strand_);
  HistoryLink LinkOf(const LogRecord& record) const QUORATE_REQUIRES(strand_);
  // If the log has no space, the transaction waits again, before all others.
  void Append(Waiting commit, PreparedEntry entry) QUORATE_REQUIRES(strand_);
  void FinishUnchanged(Waiting commit, PreparedEntry entry) QUORATE_REQUIRES(strand_);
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
  LargeWork& large_;
  const Deliver deliver_;

  WindowQueue window_ QUORATE_GUARDED_BY(strand_);
  Lsn committed_ QUORATE_GUARDED_BY(strand_);
  std::uint64_t committed_hash_ QUORATE_GUARDED_BY(strand_);  // Of the history up to there,
  std::uint64_t appended_hash_ QUORATE_GUARDED_BY(strand_) =
      0;  // and up to the last pending proposal.
  // The greatest epoch in an entry of this leader's term.
  std::uint64_t appended_epoch_ QUORATE_GUARDED_BY(strand_) = 0;
  std::optional<Lsn> no_op_ QUORATE_GUARDED_BY(strand_);  // Set while leading.
  ReplicaId leader_ QUORATE_GUARDED_BY(strand_);          // While following; 0 if unknown.
  std::optional<Error> closed_ QUORATE_GUARDED_BY(strand_);

  // Set while a transaction is verified. An error refuses it afterwards.
  std::optional<Status> verifying_ QUORATE_GUARDED_BY(strand_);
  std::vector<Callback<>> settle_waiters_ QUORATE_GUARDED_BY(strand_);
  std::deque<Waiting> waiting_ QUORATE_GUARDED_BY(strand_);
  bool log_is_full_ QUORATE_GUARDED_BY(strand_) = false;  // It refused the first of them.
  std::vector<Callback<Status>> writable_waiters_ QUORATE_GUARDED_BY(strand_);
  CommitAnswers answers_ QUORATE_GUARDED_BY(strand_);
  Proposals proposals_ QUORATE_GUARDED_BY(strand_);
  UnchangedCommits unchanged_ QUORATE_GUARDED_BY(strand_);
};

}  // namespace quorate::txn::internal
