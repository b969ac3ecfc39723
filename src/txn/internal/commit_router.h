// CommitRouter brings each transaction of this node to the replica that leads the group, here or on
// another node, and repeats it when the leader is lost. Its caller waits meanwhile, and learns
// nothing of all that.
//
//   waiting ──a leader is known──► under way ──► answered
//      ▲                               │
//      └──── it did not lead, or is lost (then the transaction may be committed all the same)
//
// A repeat has the id of the first attempt, so that the next leader finds it if it was committed. A
// leader accepts transactions only when it has applied the entries of all leaders before it, and so
// knows their ids. An attempt is valid only in the term for which it was sent, so none can take effect
// after a later leader has refused its repeat.
//
// Used only while the group has other members. Runs on the partition's strand.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/strand.h"
#include "txn/internal/apply/applier.h"
#include "txn/internal/large_work.h"
#include "txn/internal/transaction_state.h"
#include "txn/internal/verification/commit_interest.h"
#include "txn/peers.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

class CommitRouter {
 public:
  using CommitDone = TransactionManager::CommitDone;
  using StatePtr = std::unique_ptr<Transaction::State>;

  struct Ways {
    // Gives a transaction to the sequencer of this replica, which may refuse it as a follower.
    std::function<void(StatePtr, std::shared_ptr<CommitInterest>, CommitDone)> submit_here;
    // Finds the outcome of a transaction, an earlier attempt of which was committed or
    // may have been. `done` runs on the strand.
    std::function<void(StatePtr, CommitDone done)> find_outcome;
    // Removes packs that no entry will name.
    std::function<void(LocalPacks)> discard;
    // Destroys packs, which may delete files, off the strand.
    std::function<void(LocalPacks)> release;
  };

  // All outlive it.
  struct Environment {
    StorageId storage_id;
    env::Strand& strand;
    const env::Clock& clock;
    Peers& peers;
    const Pace& pace;
    LargeWork& large;
  };
  CommitRouter(const Environment& environment, Ways ways);
  ~CommitRouter();

  CommitRouter(const CommitRouter&) = delete;
  CommitRouter& operator=(const CommitRouter&) = delete;

  void Add(StatePtr transaction, std::shared_ptr<CommitInterest> interest, CommitDone done);
  // As Sequencer::Withdraw(), for transactions that are not at this replica's sequencer.
  void Withdraw(const CommitInterest& interest, bool give_up);

  void Leading();
  void Following(ReplicaId leader, Term term);
  // Whether an attempt of this transaction is under way, or will be.
  bool Has(const std::string& id) const;
  // Now and then: tries again what waits, and gives up what has waited for too long.
  void Tick();

  // The partition stops: what waits is answered, and nothing is repeated.
  void Close(const Error& reason);
  bool idle() const { return commits_.empty(); }
  // The newest entry that another replica has answered a commit with. This one may not know yet that
  // the entry is committed.
  Position newest() const { return newest_; }
  // No answer of another node reaches it any more. The last call before the partition is destroyed.
  void Disconnect() { mailbox_->Close(); }
  // Any thread: whether Tick() may have something to do. May be a moment old.
  bool may_wait() const { return waiting_.load(std::memory_order_relaxed); }

 private:
  struct Commit {
    std::string id;                            // Of the transaction.
    std::shared_ptr<const std::string> bytes;  // Null while it is being encoded.
    LocalPacks packs;  // Stored beside the log. The sequencers get only their names.
    CommitDone done;
    std::shared_ptr<CommitInterest> interest;
    std::chrono::nanoseconds since{0};  // When it, or its packs, had arrived, or first failed to.
    StatePtr first;                     // Until the first attempt begins.
    std::uint64_t detours = 0;          // Peers::CountDetours() before that.
    bool shared = false;                // The other members have the packs.
    bool not_shared = false;            // An attempt to copy them has failed.
    std::optional<Error> obstacle{};    // Why the last step has failed, if it did nothing.
    bool under_way = false;
    bool looks = false;  // Under way: for the outcome of an earlier attempt.
    // Under way, but no replica has this attempt: it is being encoded or decoded, or its packs are being copied.
    bool preparing = false;
    bool here = false;        // And at this replica's sequencer.
    ReplicaId leader{};       // That has the last attempt, or had it; 0 if it was here.
    Term term{};              // Of that leader.
    bool unknown = false;     // An earlier attempt may have been committed.
    Term lost_in{};           // The term of the last such attempt at another replica.
    bool unanswered = false;  // The last attempt may have been committed.
    std::chrono::nanoseconds again_at{0};  // For the same leader.
  };
  using Commits = std::map<std::uint64_t, Commit>;

  void Encoded(std::uint64_t number, StatePtr transaction, std::string bytes);
  void Decode(std::uint64_t number, Callback<StatePtr> then);
  void Start(std::uint64_t number);
  void StartHere(std::uint64_t number, Commit& commit);
  void Received(std::uint64_t number, std::size_t sent, Result<std::string> answer);
  void StartThere(std::uint64_t number, Commit& commit);
  void SharePacks(std::uint64_t number, Commit& commit);
  void Shared(std::uint64_t number, const Status& shared);
  void StartWaiting();
  bool MayBeOvertaking(const Commit& commit) const;
  bool LeaderChangedSince(const Commit& commit) const;
  void Ended(std::uint64_t number, Result<CommitOutcome> result);
  void FindOutcome(std::uint64_t number, Commit& commit);
  void Answer(std::uint64_t number, Result<CommitOutcome> result);
  std::chrono::seconds TimeoutOf(const Commit& commit) const;
  Error Overdue(const Commit& commit) const;

  // Answers of other nodes come on any thread, and may come when the partition is gone.
  class Mailbox : public std::enable_shared_from_this<Mailbox> {
   public:
    explicit Mailbox(env::Strand& strand) : strand_(&strand) {}
    // Runs `task` on the strand unless Close() comes first.
    void Post(env::Task task);
    void Close();  // On the strand, or after its last task.

   private:
    bool open();

    Mutex mutex_;  // Guards strand_.
    env::Strand* strand_ QUORATE_GUARDED_BY(mutex_);
  };

  const Environment env_;
  const Ways ways_;
  const std::shared_ptr<Mailbox> mailbox_;

  Commits commits_;                   // Oldest first.
  std::atomic<bool> waiting_{false};  // Some of them are not under way.
  std::uint64_t next_ = 0;
  bool leading_ = false;
  ReplicaId leader_;  // While following; 0 if unknown.
  Term term_;         // Of leader_.
  Position newest_{};
  std::optional<Error> closed_;
};

}  // namespace quorate::txn::internal
