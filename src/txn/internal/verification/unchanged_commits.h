// UnchangedCommits holds commits that change nothing, from their verification to their answer. Such
// a commit writes no entry, but makes the same promise: the values that it found are committed, and
// no other leader took over meanwhile. It therefore waits until the entries that it was verified
// against are committed, and then for a read barrier.
//
// Runs on the partition's strand.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "log/log_manager.h"
#include "txn/internal/verification/commit_interest.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

class UnchangedCommits {
 public:
  using CommitDone = TransactionManager::CommitDone;
  struct Commit {
    Lsn after;  // This entry must be committed first.
    CommitOutcome outcome;
    CommitDone done;
    std::shared_ptr<CommitInterest> interest;  // No other commit has it.
  };

  // `log` outlives it; `count`, called with each answer of a barrier, may be called when this is
  // gone.
  UnchangedCommits(log::LogManager& log, std::function<void(const Status& barrier)> count)
      : log_(log), count_(std::move(count)) {}

  UnchangedCommits(const UnchangedCommits&) = delete;
  UnchangedCommits& operator=(const UnchangedCommits&) = delete;

  void Add(Commit commit) { waiting_.push_back(std::move(commit)); }
  // Everything up to `committed` is committed. Requests a read barrier for the commits that waited
  // for it.
  void Advance(Lsn committed);
  // Removes a commit whose caller no longer waits, and returns the callbacks to notify. Empty if it
  // is not here.
  std::optional<CommitDone> Withdraw(const CommitInterest& interest);
  // Returns all, because this replica no longer leads. A barrier that the next leader answers says
  // nothing about what was verified here.
  std::deque<Commit> TakeAll();

  // Whether no commit waits for an entry.
  bool empty() const { return waiting_.empty(); }

 private:
  using Commits = std::deque<Commit>;  // In the order of `after`.

  static Commits::iterator Find(Commits& commits, const CommitInterest& interest);

  log::LogManager& log_;
  const std::function<void(const Status&)> count_;
  Commits waiting_;
  const std::shared_ptr<Commits> asked_ = std::make_shared<Commits>();  // Barriers are under way.
};

}  // namespace quorate::txn::internal
