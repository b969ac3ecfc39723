// TransactionManager: isolation and atomicity for one partition.
//
//   Begin    any thread   takes a snapshot at the applied LSN; O(1)
//   stage    any thread   adds changes and reads from the snapshot (Transaction)
//   Commit   any thread   continues on the partition's strand:
//     verify   strand     compares with all writes after the snapshot, applied or proposed; no I/O
//     append   strand     in the same task; the log returns the position at once
//     commit   strand     the log reports the entry as committed, and the caller gets the answer
//     apply    storage    installs the objects, then writes references, history and the applied
//                         LSN in one unsynced batch; repeated from the log after a crash
//
// A large transaction is verified on the storage strand (docs/decisions/0042).
//
// A read after an acknowledgement waits for apply (ReadSnapshot), so it sees the acknowledged
// changes. Objects are installed before a transaction that builds on them can see them.
//
// If an entry's old values differ from the applied state, there is a bug or damage. The replica is
// then fenced, and every later call returns kCorruption. Another failed read or write (EIO, no free
// file descriptor) fences it as well; calls then return kUnavailable, and the partition may be
// opened again.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/random.h"
#include "env/strand.h"
#include "kv/group_writer.h"
#include "kv/store.h"
#include "log/log_manager.h"
#include "log/log_store.h"
#include "objects/pack_installer.h"
#include "txn/internal/unsafe_options.h"
#include "txn/key_update.h"
#include "txn/outcome.h"
#include "txn/pace.h"
#include "txn/peers.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"
#include "txn/usage.h"
#include "txn/window_bounds.h"

namespace quorate::txn {

struct TransactionManagerOptions {
  WindowBounds window{};  // Transactions with older snapshots fail with "snapshot too old".
  // Entries in flight. Beyond this, commits wait; when as many wait, further ones are refused.
  std::size_t in_flight_max = 4096;
  std::size_t in_flight_bytes_max = 256 << 20;
  std::size_t entry_bytes_max = 128 << 20;  // A transaction that encodes to more is refused.
  // Larger transactions and entries are decoded, verified and encoded on the storage strand.
  std::size_t small_bytes_max = 512 << 10;
  std::size_t reads_waiting_max = 65536;  // ReadSnapshot() calls that wait for apply.
  std::size_t aborts_kept_max = 1024;     // Reasons that FindOutcome() remembers.
  // What the log keeps for lagging replicas, although this one does not need it. A sole replica
  // keeps nothing.
  std::uint64_t log_bytes_kept = 8 << 20;
  // A number that orders the entries against events outside the partition (Snapshot::FindEpochStart()). An entry has the
  // greater one of its leader and of the node that began the transaction. It must be 0 until every replica knows entries of
  // format 3. Runs on any thread; must be quick. Empty: 0.
  std::function<std::uint64_t()> epoch{};
  std::shared_ptr<const Pace> pace = std::make_shared<Pace>();  // Of the node. Never null.
  internal::UnsafeOptions testing{};
};

// What a TransactionManager uses. All of it outlives the manager.
struct TransactionManagerDeps {
  StorageId storage_id;
  env::Strand& strand;   // The partition's; never blocks.
  env::Strand& storage;  // Apply and large transactions run here; may block.
  log::LogManager& log;
  kv::Store& store;
  kv::GroupWriter& states;                  // Of `store`; shared with the other partitions.
  objects::PackInstaller* packs = nullptr;  // Null for a partition without objects (meta).
  env::FileSystem* files = nullptr;         // Null with `packs`.
  std::string root;                         // Where the objects are; what SyncObjects() syncs.
  const env::Clock& clock;
  env::Random& random;
  env::Logger& logger;
  env::Metrics& metrics;
  const log::LogStore& log_store;  // Of `log`.
  // This process installed the objects of entries up to here when the partition was open before.
  // They are in place, but perhaps not durable.
  Lsn objects_installed{};
  // Removes all staged packs except these: objects::ObjectStore::DropStagedExcept(). Open() calls it
  // once. May be empty.
  std::function<Status(const std::vector<objects::NamedPack>& named)> drop_staged_except = {};
  // Receives the committed changes of user keys, in order, some of them twice after an error. Runs on
  // `storage`, shortly before snapshots have the changes. May be empty.
  KeyObserver on_keys = {};
  // The other members of the group; null if it never has any. With it, Commit() works on every
  // replica: it finds the leader, and the next one if that is lost.
  Peers* peers = nullptr;
  // Receives the size of each entry that was appended. Runs on `strand`; must be quick. May be
  // empty.
  std::function<void(std::size_t bytes)> on_appended = {};
  // Null: no quota ever limits the partition.
  UsageSource* usage = nullptr;
};

// Records that all objects up to `lsn` are on disk, as after a checkpoint was installed. Open()
// then does not look for their entries in the log.
void RecordObjectsDurable(StorageId storage_id, Lsn lsn, kv::WriteBatch& batch);

namespace internal {
class AppliedPosition;
class ApplyQueue;
class CommitRouter;
class ConsumerGauges;
class LargeWork;
class LogTail;
class OlderIds;
class Sequencer;
class SharedStatus;
struct ApplyBatch;
struct ApplyItem;
struct CommitInterest;
struct Recovered;
}  // namespace internal

// transaction_manager.cc opens, commits and stops, transaction_manager_reads.cc answers readers,
// transaction_manager_forwarding.cc has what passes between nodes, and transaction_manager_housekeeping.cc
// the work that the node requests periodically.
class TransactionManager final : private log::StateMachine,
                                 public std::enable_shared_from_this<TransactionManager> {
 public:
  using CommitDone = Callback<Result<CommitOutcome>>;

  // Running tasks share ownership.
  static std::shared_ptr<TransactionManager> Create(TransactionManagerDeps deps,
                                                    TransactionManagerOptions options);
  ~TransactionManager() override;

  TransactionManager(const TransactionManager&) = delete;
  TransactionManager& operator=(const TransactionManager&) = delete;

  // Installs objects again that the file system may have lost, and then starts the log at the
  // applied position, in a task on the strand. Blocks. REQUIRES: the first call, not on the strand.
  // After kCorruption the replica stays fenced. It is also fenced if the log cannot be started.
  Status Open();

  // Any thread. `done` runs on the strand once this replica accepts transactions: it leads and is
  // past the term fence. kUnavailable when it is stopped first, kCorruption when it is fenced.
  void WaitWritable(Callback<Status> done);

  // Any thread; blocks on a read of the store. The snapshot has what is applied on this replica. A
  // caller that must see all acknowledged changes calls ReadSnapshot() first.
  //   kUnavailable     before Open() is done, or after Stop()
  //   kCorruption      the replica is fenced
  //   kAlreadyExists   a transaction with this id was committed
  Result<Transaction> Begin(TransactionOptions options);

  // Handle to a commit in progress, for a caller that may lose interest in it. Any thread; may
  // outlive the manager.
  class PendingCommit {
   public:
    // Ends the commit with kCancelled if its entry has not been appended; nothing was done then.
    // After the append this has no effect. A retry that waits for an earlier attempt with the same
    // id fails with kOutcomeUnknown, and the earlier attempt continues.
    void Cancel();
    // As Cancel(), but after the append the commit fails with kOutcomeUnknown at once.
    void GiveUp();

   private:
    friend class TransactionManager;
    PendingCommit(std::weak_ptr<TransactionManager> manager,
                  std::shared_ptr<internal::CommitInterest> interest)
        : manager_(std::move(manager)), interest_(std::move(interest)) {}

    std::weak_ptr<TransactionManager> manager_;
    std::shared_ptr<internal::CommitInterest> interest_;
  };

  // Any thread. Ends `transaction`: its later calls fail. `done` runs once, on the partition's
  // strand, with one of these:
  //   outcome              committed: a majority has the entry on disk;
  //   kConflict            nothing was done; `ConflictOf()` of the error has the data;
  //   kAlreadyExists       nothing was done now: an earlier attempt with this id is committed
  //                        (see FindOutcome());
  //   kCancelled           PendingCommit::Cancel() was called; nothing was done;
  //   kNotLeader, kUnavailable, kResourceExhausted, kInvalidArgument (too large)
  //                        nothing was done;
  //   kOutcomeUnknown      it may be committed or not; the message has the id;
  //   kCorruption          the replica is fenced; nothing was done.
  // While an earlier attempt with the same id is in flight, the answer waits for its outcome.
  // A transaction that changes nothing has no entry (lsn 0). It is acknowledged once everything
  // that it was verified against is committed, if this replica still leads then. While a new leader
  // waits for its term fence, commits wait as well. Without all_or_nothing the entry may hold less
  // than was staged. A transaction that has ended before fails with kInvalidArgument and a
  // LifeCycleError.
  PendingCommit Commit(Transaction&& transaction, CommitDone done);

  // Any thread. A replica that does not lead sent `transaction` through Peers::Commit(). `done` gets
  // the answer for it, on the partition's strand. If it names packs beside the log, `fetch` first runs
  // there. It puts them in place, and reports that on any thread.
  using FetchPacks = Callback<std::vector<objects::NamedPack>, Callback<Status>>;
  void CommitForwarded(std::string transaction, FetchPacks fetch, Callback<std::string> done);
  // Any thread. Gives transactions that wait for a leader another try. To be called some times a
  // second while the group has other members.
  void RetryCommits();

  // Extends the timeouts of waits for this group, or for other nodes.
  const Pace& pace() const { return *options_.pace; }
  const TransactionManagerOptions& options() const { return options_; }

  // Any thread. Finds what became of the transaction with this id (16 raw bytes). The answer covers
  // everything that the group committed before this call. `done` runs on the storage strand or the
  // partition's. Fails as ReadSnapshot() does, and with kInvalidArgument for an id of another size.
  void FindOutcome(std::string id, Callback<Result<TransactionOutcome>> done);
  // Any thread; blocks. Snapshot::FindTransaction() for an id that a client may have used long ago. It also finds the
  // last kTransactionIdsKept transactions that moved references, however many other entries have followed.
  Result<std::optional<CommittedTransaction>> FindNamed(const Snapshot& snapshot,
                                                        std::string_view id) const;

  // Any thread. Records for FindOutcome() why a transaction ended before Commit(). Only for ids
  // that clients chose: others would displace the ids that clients ask for.
  void NoteAbort(TransactionId id, Error reason);

  // Any thread. Returns an id for a transaction without one from its client.
  TransactionId NewTransactionId();

  // Any thread. Takes a snapshot that contains everything that the group committed before this
  // call. `done` runs on the partition's strand. Fails as LogManager::ReadBarrier() does.
  void ReadSnapshot(Callback<Result<Snapshot>> done);

  // Like ReadSnapshot(), but asks no other replica. The snapshot contains everything that this one
  // knows to be committed, with the commits that it has answered. Others may know of more.
  // It also contains `committed`, the entry of a CommitOutcome on any replica. If the log lacks that, it asks after all.
  void ReadKnown(Callback<Result<Snapshot>> done, Position committed = {});
  // The same without a majority. It lacks answered commits whose entries have not arrived.
  void ReadStale(Callback<Result<Snapshot>> done);
  // Any thread. The caller knows that this replica gets no entries for now. Fails the reads that already wait for
  // one with kUnavailable, so that their clients can use another replica.
  void ExpectNoEntries();

  // Any thread. Takes a snapshot of what is applied on this replica, however old that is.
  Result<Snapshot> LocalSnapshot() const;

  // Any thread; blocks. The counter as this replica has applied it, or a measurement if there is none.
  Result<std::uint64_t> UsedBytes() const;
  // The same with the limits. Without limits it reads memory only, and reports zero bytes.
  Result<Usage> FindUsage() const;

  // Any thread; reads memory only. Returns the applied LSN if it covers everything that the group
  // committed before this call. LocalSnapshot() is then as good as ReadSnapshot(). nullopt if
  // entries are unapplied, if another replica could commit, or if this one does not serve.
  std::optional<Lsn> CurrentLsn() const;

  // Any thread; blocks. Syncs the file system of the objects and calls ObjectsDurable().
  Status SyncObjects();
  // Any thread; blocks. The caller synced the file system after every entry up to `lsn` was
  // applied. Records this and lets the log drop what this replica does not need.
  Status ObjectsDurable(Lsn lsn);
  // Makes the record of ObjectsDurable() survive a power cut, and returns it: no start installs the
  // objects of these entries again, so their files may be replaced. Blocks.
  Result<Lsn> SyncObjectsDurable();
  // Any thread. The log soon drops whatever no member of the group lacks, instead of keeping some of it for those that
  // may be behind.
  void ForgetLog();
  // Any thread. Tries to apply entries again that a full disk held up, as the two calls above do.
  // The node calls it periodically, because readers wait and the next commit may never come.
  void RetryApply();

  // Any thread. Runs `done` once: when more than `beyond` is applied here, at EndWatch(), or when
  // the partition stops serving. It may run on any thread and must not block.
  std::uint64_t WatchApplied(Lsn beyond, Callback<> done);
  void EndWatch(std::uint64_t ticket);

  struct ManagerStatus {
    Lsn applied;
    Lsn objects_durable;
    bool leading = false;
    bool fenced = false;
    bool damaged = false;  // Fenced for damage. Otherwise opening the partition again may help.
    std::size_t in_flight = 0;
    std::size_t window_keys = 0;
    std::size_t window_bytes = 0;
  };
  // Any thread; may be a moment old.
  ManagerStatus status() const;
  // Any thread. The caller has found damage in the data of this replica, which stops serving for good. Runs `done` on
  // the strand.
  void GiveUp(std::string reason, Callback<> done);

  // The replicas of this partition, as of the last change of leader or configuration.
  struct Members {
    ReplicaId leader;  // 0 if unknown.
    std::vector<ReplicaId> voters;
    std::vector<ReplicaId> learners;

    bool Contains(ReplicaId replica) const {
      return std::ranges::count(voters, replica) + std::ranges::count(learners, replica) > 0;
    }
  };
  // Any thread.
  Members members() const;

  // Any thread. Refuses new transactions, lets running ones end (with RetryCommits(): for five seconds), stops the log,
  // fails waiting reads with kUnavailable, and then runs `done` on the strand. May be called again: each `done` runs.
  // Destroying the manager without Stop() simulates a crash: callbacks are dropped, and the log and
  // the strands must not run any more.
  void Stop(Callback<> done);

  // For an owner that lets go while tasks may still hold the manager: `deps` is released after the manager's end. Once.
  void KeepAlive(std::shared_ptr<const void> deps) { kept_alive_ = std::move(deps); }

 private:
  using ReadDone = Callback<Result<Snapshot>>;

  struct Leadership {
    Term term;
    Lsn no_op;           // Once this is applied, the replica accepts transactions,
    bool ready = false;  // and the node's log has an event of it.
  };

  TransactionManager(TransactionManagerDeps deps, TransactionManagerOptions options);

  // log::StateMachine
  void OnCommitted(std::vector<consensus::Entry> entries) override;
  void OnLeading(Term term, Lsn no_op) override;
  void OnFollowing(Term term, ReplicaId leader) override;
  void OnReconfigured() override { PublishMembers(); }
  void OnFenced(const Error& reason) override;

  static Error WrongIdSize();

  void SubmitHere(std::unique_ptr<Transaction::State> transaction,
                  std::shared_ptr<internal::CommitInterest> interest, CommitDone done);
  std::unique_ptr<internal::CommitRouter> MakeRouter();
  void FetchAndSubmit(std::unique_ptr<Transaction::State> transaction, FetchPacks fetch,
                      CommitDone done);
  void FindForwarded(std::unique_ptr<Transaction::State> state, CommitDone done);
  void FindSettled(std::string id, Callback<Result<TransactionOutcome>> done);
  void Deliver(Result<internal::ApplyItem> item);
  void OnLargeWorkEnded();
  void Withdraw(std::shared_ptr<internal::CommitInterest> interest, bool give_up);
  void StartLog(const log::StoredLog& stored, Position applied);
  void PublishMembers();
  void LogReady();
  void OnBatch(const internal::ApplyBatch& batch);
  void OnApplied(const internal::ApplyBatch& batch);
  void OnBarrier(Result<Lsn> barrier, ReadDone done);
  void WakeReaders();
  void FailReaders(const Error& reason);
  Lsn KeepForOthers(Lsn lsn);
  void RefuseOverdueReaders();
  void RefuseReadersOfMissingEntries();
  void RefuseWaitersBehindAFullDisk();
  void CompactTo(Lsn lsn);
  void Fence(const Error& reason, std::string_view event = "replica fenced");
  void StopLogWhenDrained();
  void FinishStop();

  void StepBack(internal::Recovered& found) const;  // injected_bugs.cc

  std::shared_ptr<const void> kept_alive_;  // The first member, so that it is destroyed last.
  const TransactionManagerDeps deps_;
  const TransactionManagerOptions options_;
  const std::shared_ptr<internal::AppliedPosition> applied_;
  const std::shared_ptr<internal::SharedStatus> status_;
  env::Histogram& apply_seconds_;

  // Held during a write, so that the record never falls behind the truncation of the log. Guards
  // the next two members.
  Mutex objects_durable_mutex_;
  const std::unique_ptr<internal::ConsumerGauges> consumers_;
  const std::unique_ptr<internal::LogTail> log_tail_;

  const std::unique_ptr<internal::LargeWork> large_;

  // Set by Open(), before the first task on the strand uses them.
  std::unique_ptr<internal::Sequencer> sequencer_;
  std::shared_ptr<internal::ApplyQueue> apply_;
  std::unique_ptr<internal::CommitRouter> router_;  // Null without deps_.peers.

  struct Reader {
    ReadDone done;
    std::chrono::nanoseconds since;
  };
  std::multimap<Lsn, Reader> readers_ QUORATE_GUARDED_BY(deps_.strand);  // By the LSN they need.
  // When apply last made progress, or got its first entry.
  std::chrono::nanoseconds apply_moved_at_ QUORATE_GUARDED_BY(deps_.strand){0};
  bool refusing_reads_ QUORATE_GUARDED_BY(deps_.strand) = false;  // And has logged that.
  std::optional<Leadership> leading_ QUORATE_GUARDED_BY(deps_.strand);
  bool log_started_ QUORATE_GUARDED_BY(deps_.strand) = false;
  bool log_stopping_ QUORATE_GUARDED_BY(deps_.strand) = false;
  std::chrono::nanoseconds drained_by_ QUORATE_GUARDED_BY(deps_.strand){0};  // After Stop().
  bool log_stopped_ QUORATE_GUARDED_BY(deps_.strand) = false;
  std::vector<Callback<>> stop_done_ QUORATE_GUARDED_BY(deps_.strand);  // Not empty: stopping.

  mutable Mutex members_mutex_;  // Guards members_.
  Members members_ QUORATE_GUARDED_BY(members_mutex_);

  const std::unique_ptr<internal::OlderIds> older_ids_;
};

}  // namespace quorate::txn
