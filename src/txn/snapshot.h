// Snapshot: the state of a partition at one LSN, for transactions and reads. Taking one is O(1) and
// copies nothing.
//
// Immutable and safe from any thread; calls may block on the disk. Cheap to copy. A long-lived
// snapshot only delays the release of disk space.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "git/config/repository_config.h"
#include "git/object/object_id.h"
#include "kv/store.h"

namespace quorate::txn {

// The value of a reference: an object, or another reference if it is symbolic.
struct RefValue {
  git::ObjectId id;                     // Meaningless if symref is not empty.
  std::optional<git::ObjectId> peeled;  // For an annotated tag, the object that it finally names.
  std::string symref;

  friend bool operator==(const RefValue&, const RefValue&) = default;
};

struct Ref {
  std::string name;
  RefValue value;
};

// The names that begin with `prefix`, from `first` on and before `end`. An empty member sets no limit.
struct RefRange {
  std::string_view prefix{};
  std::string_view first{};
  std::string_view end{};
};

struct RepositoryInfo {
  RepositoryId id;
  git::ObjectFormat format = git::ObjectFormat::kSha1;
  Lsn created;
  RefValue head;  // Symbolic, perhaps to a branch that does not exist (unborn), or detached.
  // The LSN of the last change of any reference, HEAD or configuration; key of rendered answers.
  Lsn ref_version;
};

// One event of a repository's history: which reference moved, when, and who moved it. The push
// options belong to the entry: Snapshot::PushOptionsOf().
struct RefEvent {
  Lsn lsn;
  std::uint32_t index = 0;     // Rises with each event of the entry.
  std::string transaction_id;  // 16 raw bytes.
  std::string actor;
  std::int64_t time_unix_micros = 0;
  std::string name;
  std::optional<RefValue> before;
  std::optional<RefValue> after;
};

// A change of one variable of a repository's configuration.
struct ConfigEvent {
  Lsn lsn;
  std::string transaction_id;  // 16 raw bytes.
  std::string actor;
  std::int64_t time_unix_micros = 0;
  std::string name;
  std::vector<std::string> before;  // All values; empty: it was not set.
  std::vector<std::string> after;

  friend bool operator==(const ConfigEvent&, const ConfigEvent&) = default;
};

// A change of an LFS file or lock (txn/lfs_records.h).
struct LfsEvent {
  Lsn lsn;
  std::string transaction_id;  // 16 raw bytes.
  std::string actor;
  std::int64_t time_unix_micros = 0;
  std::string name;  // The key.
  std::optional<std::string> before;
  std::optional<std::string> after;
};

// Which changes a reader of the history gets.
enum class ChangeKinds : std::uint8_t { kAll, kWithoutLfs };

namespace internal {
class AppliedPosition;
}

// The stored record of a committed transaction.
struct CommittedTransaction {
  Lsn lsn;
  std::int64_t time_unix_micros = 0;  // The time of the append; 0 if the record lacks it.
  std::string actor;

  friend bool operator==(const CommittedTransaction&, const CommittedTransaction&) = default;
};

class Snapshot {
 public:
  // A view of everything that is applied in `store` now. kCorruption, kInternal.
  static Result<Snapshot> Take(StorageId storage_id, const kv::Store& store);
  // Takes a snapshot with fewer reads: `applied` knows some of the answers. It must belong to this
  // partition and store.
  static Result<Snapshot> Take(StorageId storage_id, const kv::Store& store,
                               const internal::AppliedPosition& applied);

  // Only a position, of the snapshot that a transaction has on another node. Nothing can be read.
  static Snapshot WithoutView(StorageId storage_id, Lsn lsn) {
    return {storage_id, nullptr, Position{.lsn = lsn, .term = {}}, nullptr};
  }

  StorageId storage_id() const { return storage_id_; }
  // The newest entry it contains.
  Lsn lsn() const { return applied_.lsn; }
  Position position() const { return applied_; }
  const kv::Snapshot& view() const { return *view_; }

  // All: kCorruption when a stored record cannot be read.
  Result<std::optional<RepositoryInfo>> FindRepository(RepositoryId repository) const;
  Result<std::optional<RefValue>> FindRef(RepositoryId repository, std::string_view name) const;
  // Calls `visit` for each reference whose name begins with `prefix`, in byte order, until `visit`
  // returns false. HEAD is not included.
  Status ForEachRef(RepositoryId repository, std::string_view prefix,
                    const std::function<bool(const Ref&)>& visit) const;
  Status ForEachRefIn(RepositoryId repository, const RefRange& range,
                      const std::function<bool(const Ref&)>& visit) const;
  // All values of a canonical name, in order; none if it is not set.
  Result<std::vector<std::string>> FindConfig(RepositoryId repository, std::string_view name) const;
  Status ForEachConfig(RepositoryId repository, std::string_view prefix,
                       const std::function<bool(const git::ConfigEntry&)>& visit) const;
  Result<std::optional<std::string>> FindKey(std::string_view key) const;
  // Leaves out the keys before `first`.
  Status ForEachKey(std::string_view prefix,
                    const std::function<bool(std::string_view key, std::string_view value)>& visit,
                    std::string_view first = "") const;
  // The newest `count_max` events, newest first; only those of `name` unless it is empty.
  Result<std::vector<RefEvent>> History(RepositoryId repository, std::string_view name,
                                        std::size_t count_max) const;
  // All events, newest first, until `visit` returns false.
  Status ForEachEvent(RepositoryId repository,
                      const std::function<bool(const RefEvent& event)>& visit) const;
  // Returns the changes of references and HEAD by the entry at `lsn`, the last one first.
  Result<std::vector<RefEvent>> EventsOf(RepositoryId repository, Lsn lsn) const;
  // The same piece by piece, in the order of the entry: at most `count_max` events with an index of
  // `first` or more. The next piece begins after the index of the last event. Empty at the end.
  Result<std::vector<RefEvent>> EventsFrom(RepositoryId repository, Lsn lsn, std::uint32_t first,
                                           std::size_t count_max) const;
  // Returns the push options of the entry at `lsn`; none if it has no events in this repository.
  Result<std::vector<std::string>> PushOptionsOf(RepositoryId repository, Lsn lsn) const;
  // Returns the changes of the configuration by the entry at `lsn`, the last one first.
  Result<std::vector<ConfigEvent>> ConfigEventsOf(RepositoryId repository, Lsn lsn) const;
  // The same for LFS files and locks.
  Result<std::vector<LfsEvent>> LfsEventsOf(Lsn lsn) const;
  // Whether the partition has ever had an LFS file. One point read.
  Result<bool> HasHadLfsFiles() const;
  // Returns the newest entry that changed an LFS file or lock, or 0. RepositoryInfo::ref_version leaves these out.
  Result<Lsn> LfsVersion() const;
  // Returns the first entry after `lsn` with any of these changes, or nullopt if there is none.
  Result<std::optional<Lsn>> FindChangeAfter(RepositoryId repository, Lsn lsn,
                                             ChangeKinds kinds = ChangeKinds::kAll) const;
  // Returns the first entry that was made in this epoch or a later one (TransactionManagerOptions::epoch), or nullopt if
  // there is none.
  Result<std::optional<Lsn>> FindEpochStart(std::uint64_t epoch) const;
  // Returns the value of a reference, or HEAD, right after the entry at `lsn`, or nullopt if it did
  // not exist. Walks the events before `lsn`.
  Result<std::optional<RefValue>> FindRefAt(RepositoryId repository, std::string_view name,
                                            Lsn lsn) const;
  // Returns the record of the transaction with this id (16 raw bytes), or nullopt if it was not
  // committed or lies below TransactionsKnownFrom().
  Result<std::optional<CommittedTransaction>> FindTransaction(std::string_view id) const;
  // The ids of all transactions at this LSN and above are remembered. It follows from lsn() alone,
  // so it is the same on every replica.
  Lsn TransactionsKnownFrom() const;
  // Up to where the objects of entries survive a power cut.
  Result<Lsn> ObjectsDurable() const;
  // Replicas at one LSN have the same one, unless their histories differ. 0 before the first linked entry.
  Result<std::uint64_t> HistoryHash() const;
  // How many ids are remembered; reads them all.
  Result<std::uint64_t> CountTransactions() const;

 private:
  Snapshot(StorageId storage_id, std::shared_ptr<const kv::Snapshot> view, Position applied,
           std::shared_ptr<const RepositoryInfo> repository)
      : storage_id_(storage_id),
        view_(std::move(view)),
        applied_(applied),
        repository_(std::move(repository)) {}

  Status WalkHistory(RepositoryId repository, Lsn newest,
                     const std::function<bool(RefEvent)>& visit) const;
  Result<std::optional<Lsn>> FindNewestChange(RepositoryId repository, Lsn after, Lsn last,
                                              ChangeKinds kinds) const;

  StorageId storage_id_;
  std::shared_ptr<const kv::Snapshot> view_;
  Position applied_;
  std::shared_ptr<const RepositoryInfo> repository_;  // One that the view has; or null.
};

// So many entries back, a transaction's id is remembered at least.
inline constexpr std::uint64_t kTransactionIdsKept = 16384;

// Adds the removal of everything that this module stores of a partition.
void EraseState(StorageId storage_id, kv::WriteBatch& batch);

}  // namespace quorate::txn
