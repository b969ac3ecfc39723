// Proposals are the entries that this replica appended, with the callers that wait for them.
//
// An entry is pending until one of three things happens:
//
//   committed   the log delivers it: its callers are answered, and the applier gets its packs
//   lost        the log delivers another entry in its place: nothing was done
//   unknown     leadership was lost: the callers get kOutcomeUnknown, and a later entry decides
//               whether the next leader has committed it
//
// Committed entries remain in flight until they are applied. Runs on the partition's strand.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "env/metrics.h"
#include "txn/internal/apply/applier.h"
#include "txn/internal/commit_answers.h"
#include "txn/internal/unsafe_options.h"
#include "txn/internal/verification/commit_interest.h"
#include "txn/internal/verification/unknown_proposals.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

class Proposals {
 public:
  using CommitDone = TransactionManager::CommitDone;

  // A caller that submitted the transaction of a pending proposal again. It gets the same outcome.
  struct Repeat {
    CommitDone done;
    std::shared_ptr<CommitInterest> interest;
  };
  struct Proposal {
    Position position;
    TransactionId id;
    bool named_by_client = false;
    CommitOutcome outcome;
    CommitDone done;  // Null if the caller no longer waits.
    std::shared_ptr<CommitInterest> interest;
    std::vector<Repeat> repeats;
    LocalPacks packs;
    std::chrono::nanoseconds appended_at;
  };

  // Both outlive it.
  Proposals(const TransactionManagerDeps& deps, CommitAnswers& answers,
            const UnsafeOptions& testing);

  Proposals(const Proposals&) = delete;
  Proposals& operator=(const Proposals&) = delete;

  // The entry of `bytes` was appended after all others.
  void Add(Proposal proposal, std::size_t bytes);

  // The pending proposal at `lsn`. REQUIRES: there is one.
  Proposal& At(Lsn lsn);
  // The pending proposal of this transaction, or null. Searches all of them.
  Proposal* Find(std::string_view id);
  // The newest pending proposal; nullopt if none is pending.
  std::optional<Lsn> last_pending() const;
  bool any_pending() const { return !pending_.empty(); }

  // A caller no longer waits. A repeat is answered and removed; with `give_up`, so is the caller of
  // the first attempt. Has no effect if the caller is not here.
  void Withdraw(const CommitInterest& interest, bool give_up);

  // The log committed the entry at `position`. If it is the oldest pending proposal, answers its
  // callers and returns its packs.
  std::optional<LocalPacks> Acknowledge(Position position);
  // Whether the entry committed at `position` took the place of a pending proposal.
  bool IsDisplacedBy(Position position) const;
  // Another entry stands at `from`, so that no pending proposal exists any more.
  void LoseAll(Lsn from);
  // Leadership was lost, with nothing committed from `from` on.
  void LeaveAllUnknown(Lsn from);
  // The log committed the entry at `position`, which no pending proposal is. Decides unknown
  // proposals; returns the packs of this one if it was among them.
  LocalPacks DecideUnknown(Position position);
  // Whether the next leader may still commit an unknown proposal of this transaction.
  bool IsUnknown(std::string_view id) const { return unknown_.Contains(id); }

  // Everything up to `lsn` is applied.
  void OnApplied(Lsn lsn);
  // Appended and not applied.
  std::size_t in_flight() const { return in_flight_.size(); }
  std::size_t in_flight_bytes() const { return in_flight_bytes_; }

 private:
  struct InFlight {
    Lsn lsn;
    std::size_t bytes;
  };

  void DropInFlight(Lsn from);
  void AnswerAll(Proposal proposal, const Error& reason);

  const TransactionManagerDeps& deps_;
  CommitAnswers& answers_;
  const UnsafeOptions& testing_;
  env::Histogram& commit_seconds_;

  std::deque<Proposal> pending_;
  UnknownProposals unknown_;
  std::deque<InFlight> in_flight_;
  std::size_t in_flight_bytes_ = 0;  // Sum over in_flight_.
};

}  // namespace quorate::txn::internal
