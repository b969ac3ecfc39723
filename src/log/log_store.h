// LogStore keeps the entries and the Raft state of every partition of a node in one kv::Store, and
// makes them durable with as few fsyncs as possible.
//
// One writer combines the requests of all groups into one batch with one sync (group commit). While
// a sync runs, requests gather for the next batch. Persist() may be called from any strand. Its
// completions are posted to the strand that the caller names, in the order of that partition's
// calls.
//
// Any failed write or sync ends the process (LogStoreOptions::on_fatal). The kernel may have
// dropped the pages, or half a record may be written, so a retry could report success for lost
// data. After a restart, the process recovers everything acknowledged. cluster::DiskGuard refuses
// pushes before the disk is full.
//
// Formats: docs/formats/log.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "consensus/entry.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/strand.h"
#include "kv/store.h"

namespace quorate::log {

// Identifies this replica. Written once, when the replica is created.
struct Identity {
  ReplicaId replica;
  std::uint64_t incarnation = 0;  // Random. Differs from that of an earlier replica on this node.

  friend bool operator==(const Identity&, const Identity&) = default;
};

// A replica and its group.
struct Member {
  Identity identity;
  std::string conf_state;  // Encoded consensus::ConfState, as of `conf_state_lsn`.
  Lsn conf_state_lsn;
};

// The state of a replica's log when it opens.
struct StoredLog : Member {
  consensus::HardState hard_state;
  Position truncated;  // Entries up to here were dropped, or never existed here.
  Lsn settled;         // Load() did not read the entries up to here (SettledState). 0: it read all.
  Lsn last;            // == truncated.lsn when there are no entries.
  Term last_term;
};

// What a replica has promised to its group.
struct StoredReplica {
  consensus::HardState hard_state;
  Lsn last;  // Of its log.
};

// How much of its log a state machine no longer needs. It can start without the entries up to the
// lower of the two positions.
struct SettledState {
  Position applied;  // Its records contain all entries up to here.
  Lsn durable;       // Its files contain all objects up to here, even after a power cut.
};

// Where a log starts again. The data of the state machine replaces all entries up to `position`.
struct InstalledCheckpoint {
  Position position;
  std::string conf_state;  // As of that position.
};

// One partition's share of a durable batch. Everything in it becomes durable together.
struct PersistRequest {
  StorageId storage_id;
  // If given, it takes effect first: all stored entries are dropped, and the log is empty at the
  // checkpoint.
  std::optional<InstalledCheckpoint> checkpoint{};
  // Ascending without gaps. Stored entries from the first one's LSN on are replaced.
  std::vector<consensus::Entry> entries{};
  std::optional<consensus::HardState> hard_state{};
  // False only for a hard state that changes nothing but `commit`. The request then needs no sync
  // of its own, but never overtakes an earlier request. Such a hard state may also be written
  // later, with the next entries, because Load() accepts any `commit` that was written once.
  bool must_sync = true;
  // Other changes that must take effect in the same batch: the state machine's switch to the data
  // of a checkpoint.
  kv::WriteBatch with{};
};

struct LogStoreOptions {
  std::size_t batch_bytes_max = 16 << 20;  // One group commit carries no more than about this.
  // Called once, on the writer's strand, with the error. After that, nothing is written and no
  // completion is called. Unset: one line on stderr, one in the log, and exit status 1 without
  // destructors. Tests and the simulator set it.
  std::function<void(const Error&)> on_fatal{};
};

class LogStore {
 public:
  // `store`, `logger` and `metrics` outlive it; `writer` belongs to a pool whose tasks may block.
  // So does every strand named in Persist(), until its completion has run or the store is gone.
  LogStore(kv::Store& store, std::unique_ptr<env::Strand> writer, LogStoreOptions options,
           env::Logger& logger, env::Metrics& metrics);
  // Waits for the running write and drops the requests after it. Stop the replicas first.
  ~LogStore();

  LogStore(const LogStore&) = delete;
  LogStore& operator=(const LogStore&) = delete;

  // Creates the records of a new group at kBootstrapPosition: identity, configuration, empty log.
  // Synced. Blocks. kAlreadyExists if the partition has an identity or a tombstone here.
  Status Bootstrap(StorageId storage_id, const Identity& identity, const std::string& conf_state);

  // Creates the records of a replica whose state machine begins with a checkpoint at `start`, as of
  // which the configuration is. Synced. Blocks. kAlreadyExists if the partition has an identity here.
  Status Install(StorageId storage_id, const Identity& identity,
                 const consensus::HardState& hard_state, Position start,
                 const std::string& conf_state);

  // Appends the entries [lo, hi) of the replica `from` to the log of `to`, which ends before `lo`. Neither is open.
  // Synced. Blocks. Errors as Read()'s.
  Status CopyEntries(StorageId from, StorageId to, Lsn lo, Lsn hi);

  using EntryVisitor = std::function<Status(const consensus::Entry& entry)>;

  // Returns the stored state of `storage_id`. Blocks. Reads and checks the entries that `state` does
  // not have yet, in order, and passes each to `visit`. An error of `visit` ends the call. Older
  // entries are not read, so damage in them is found only if a reader still needs them. kNotFound:
  // there is no identity. kCorruption: the records contradict each other, for example by a gap in
  // the entries or a commit beyond the end.
  Result<StoredLog> Load(StorageId storage_id, const SettledState& state = {},
                         const EntryVisitor& visit = {}) const;

  // Checks whether a state machine that has applied the entries up to `applied` can continue from
  // `stored`. Blocks. kCorruption: it cannot.
  Status CheckContinues(StorageId storage_id, const StoredLog& stored, Position applied) const;

  // Two records of what Load() returns, without the entries. Blocks. Errors as Load()'s.
  Result<Member> FindMember(StorageId storage_id) const;
  Result<Position> FindTruncated(StorageId storage_id) const;
  // The same without reading the log.
  Result<StoredReplica> FindReplica(StorageId storage_id) const;

  // Returns the ids of all replicas with an identity, ascending. Blocks.
  Result<std::vector<StorageId>> StorageIds() const;

  // Removes every record of the partition and leaves a tombstone with its replica id. Stop the
  // replica first: unwritten requests of the partition are dropped with their completions. Synced.
  // Blocks. Idempotent; kNotFound if there never was a replica.
  Status Destroy(StorageId storage_id);

  // The latest replica of `storage_id` that was destroyed here. Blocks.
  Result<std::optional<ReplicaId>> FindTombstone(StorageId storage_id) const;

  // Queues the request and returns at once. The queue has no bound of its own, because each
  // partition bounds its unpersisted bytes (uncommitted_bytes_max, the engine's window). `done` is
  // posted to `strand` when this request and every earlier one of the same partition are durable,
  // or written if they need no sync.
  void Persist(PersistRequest request, env::Strand& strand, Callback<> done);

  // Returns the entries [lo, hi) in order: at least one, and no more after `bytes_max` is reached.
  // Finds only entries whose Persist() has completed. Blocks. kNotFound: below the first or beyond
  // the last entry. kCorruption: an entry is damaged or missing.
  Result<std::vector<consensus::Entry>> Read(StorageId storage_id, Lsn lo, Lsn hi,
                                             std::size_t bytes_max) const;
  // Calls `visit` with the stored size and the data of each entry in [lo, hi), in order. Does not check the
  // entries. Blocks. kNotFound: an entry is missing.
  using SizeVisitor = std::function<void(std::size_t bytes, std::string_view data)>;
  Status ForEachSize(StorageId storage_id, Lsn lo, Lsn hi, const SizeVisitor& visit) const;
  // Also works for the truncated position. kNotFound: as for Read().
  Result<Term> TermAt(StorageId storage_id, Lsn lsn) const;

  // Drops the entries up to and including `upto.lsn`. REQUIRES: it is not beyond the last entry.
  // Unsynced, in order with Persist(). Idempotent.
  void TruncatePrefix(StorageId storage_id, Position upto);

  // Writes the group's configuration as of `lsn`, and the hard state of the newest Persist(), whose
  // `commit` may be higher by now. Unsynced, in order with Persist(). If a crash loses it, the
  // entries after the old `conf_state_lsn` are applied again.
  void SaveConfState(StorageId storage_id, const consensus::HardState& hard_state,
                     const std::string& conf_state, Lsn lsn);

  // From now on `add` may put changes of its own into each batch that is synced, which makes them durable at no cost.
  // It runs on the writing thread. Null ends that. Blocks for the running write.
  void JoinSyncs(std::function<void(kv::WriteBatch&)> add);

  // Since the store was opened.
  struct Totals {
    std::uint64_t syncs = 0;
    std::uint64_t batches = 0;
    std::uint64_t requests = 0;
  };
  Totals totals() const;

 private:
  class Writer;

  Status Create(StorageId storage_id, const Identity& identity,
                const consensus::HardState& hard_state, Position start,
                const std::string& conf_state);
  Status CreateIfAbsent(StorageId storage_id, const Identity& identity,
                        const consensus::HardState& hard_state, Position start,
                        const std::string& conf_state);

  kv::Store& store_;
  std::shared_ptr<Writer> writer_;  // Tasks on the writer's strand hold it weakly.

  Mutex creating_mutex_;
  ConditionVariable created_;
  std::set<StorageId> creating_ QUORATE_GUARDED_BY(creating_mutex_);
};

}  // namespace quorate::log
