// Catalog maps the present and former names of repositories to partitions, and records unfinished operations on them.
//
// The meta partition's keys hold the truth. A copy in memory answers all questions. It is loaded when
// the node opens. From then on it follows the entries that this node's replica of the meta partition
// applies, and the node's own changes, which it knows a little earlier. docs/formats/catalog.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/events.h"
#include "access/records.h"
#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/change_journal.h"
#include "cluster/meta/catalog_record.h"
#include "env/strand.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class EventFeed;

inline constexpr std::string_view kRepositoryKeyPrefix = access::kCatalogKeyPrefix;
inline constexpr std::string_view kNextPartitionKey = "next-partition";

// Returns the origin of a deleted fork from the keys of the meta partition, which remember it while
// that fork has forks. Otherwise it returns 0.
PartitionId FindOriginOfDeletedFork(const std::map<std::string, std::string>& keys,
                                    PartitionId fork);

// A copy of the members of CreateRepositoryOptions with the same names.
struct NameRules {
  bool reuses_name = false;
  bool takes_settings = false;
  bool refuses_other_case = false;
  access::Author author{};
  std::string source{};
  bool is_restored = false;
};

// Reads all records from a snapshot of the meta partition, sorted by name. Blocks, and may fail
// with kCorruption.
Result<std::vector<std::pair<std::string, CatalogRecord>>> ReadCatalog(const txn::Snapshot& meta);

// Reads a record by the repository's present name. Blocks, and may fail with kCorruption.
Result<std::optional<CatalogRecord>> ReadRecord(const txn::Snapshot& meta, const std::string& name);

// Returns a txn::QuotaRefusal() if a quota allows no further repository with this name. Quotas that cover `former`,
// the name before a rename, do not count. A serializable transaction conflicts with others that take the same place.
Status CheckRepositoryCount(txn::Transaction& transaction, const std::string& name,
                            const std::string& former = {});

// No later repository gets a partition id below `at_least`, except from a block that a running node has reserved.
Status StageNextPartition(txn::Transaction& transaction, PartitionId at_least);

// Makes a serializable transaction conflict with a rename or the deletion of a repository. Fails
// with kNotFound if `name` is not its present name, or its deletion has begun.
Status DeclareNameRead(txn::Transaction& transaction, PartitionId partition,
                       const std::string& name);

// Moves the record of a repository to another name, in a serializable transaction of the meta partition.
//   kNotFound        `from` is not the present name of `partition`, or clients cannot find it
//   kUnavailable     its creation has yet to end
//   kAlreadyExists   `to` is the present name of a repository
//   kResourceExhausted   as CheckRepositoryCount()
Status StageNewName(txn::Transaction& transaction, PartitionId partition, const std::string& from,
                    const std::string& to);

// Safe from any thread. The caller changes one record at a time; changes of different records may run
// together.
class Catalog {
 public:
  using ChangeDone = Callback<Status>;
  // After Load(), the catalog reports applied entries to the observer, each once the catalog has
  // the whole entry.
  struct Observer {
    // Reports a deletion by another node. It is also called when the deletion begins.
    std::function<void(PartitionId)> deleted;
    std::function<void(PartitionId)> renamed;
    // Runs before a free name is assigned. An error refuses the name.
    std::function<Status(const std::string&)> check_not_reserved{};
    // Reports each change of a record, also one by this node. The catalog's mutex is held.
    std::function<void(PartitionId)> changed = [](PartitionId) {};
  };

  // The catalog stages changes on `strand`, which must outlive it and must allow blocking.
  Catalog(env::Strand& strand, Observer observer);

  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // Receives txn::TransactionManagerDeps::on_keys of the meta partition. It may be called before
  // Load().
  void OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates);

  // Reads all records, and must precede the calls below. Blocks. The `done` callbacks of later
  // calls run before `meta` has stopped.
  Status Load(txn::TransactionManager& meta, const EventFeed& events);

  // Finds a record by its present name only.
  std::optional<CatalogRecord> Find(const std::string& name) const;
  // Finds a partition by a present or former name.
  std::optional<PartitionId> Resolve(const std::string& name) const;
  // Returns the partition's present name and its record.
  std::optional<std::pair<std::string, CatalogRecord>> FindNamed(PartitionId partition) const;
  std::optional<CatalogRecord> Find(PartitionId partition) const;
  // Returns the partition's present name.
  std::optional<std::string> FindName(PartitionId partition) const;
  // Returns true from the beginning of a deletion, and for a partition that has no record.
  bool IsDeleted(PartitionId partition) const;
  // Returns whether clients can find a repository under this present or former name.
  bool Knows(const std::string& name) const;
  // Returns the name of the repository from which `fork` was forked, if that still exists.
  std::optional<std::string> FindOrigin(const std::string& fork) const;
  // Returns all records, sorted by name.
  std::vector<std::pair<std::string, CatalogRecord>> List() const;
  // Returns at most `count` partitions in the order of ids, which a rename does not disturb.
  std::vector<PartitionId> ListPartitionsAfter(PartitionId partition, std::size_t count,
                                               std::string_view name_prefix = "") const;
  // Returns the LSN up to which every in-memory copy of the meta partition on this node has the
  // entries.
  Lsn position() const;
  // Returns at least the partitions whose record or descriptor an entry after `lsn` has changed.
  // Returns nullopt if `lsn` is too old or precedes Load(). A reader takes its next `lsn` from
  // position() before this call.
  std::optional<std::set<PartitionId>> ListChangedAfter(Lsn lsn) const {
    return changes_.ListAfter(lsn.value);
  }
  // Returns at most `count` of the partition's origins, forks and their relatives, the closest
  // first. Relatives that have forks may have been deleted.
  std::vector<PartitionId> ListFamily(PartitionId partition, std::size_t count = SIZE_MAX) const;
  // Returns the first origin of the partition's family, which may have been deleted. A partition
  // that is not a fork is its own first origin.
  PartitionId FindFirstOrigin(PartitionId partition) const;
  // Returns the records that are not kReady.
  std::vector<std::pair<std::string, CatalogRecord>> ListUnfinished() const;
  // Returns whether `name` is an unfinished fork. Takes no lock if all records are finished.
  bool IsUnfinishedFork(const std::string& name) const;
  std::size_t size() const;
  // Ids below the result were handed out once, and are never handed out again.
  PartitionId next_partition() const;
  // Returns the newest entry with which this node has added or changed a record. That entry is
  // committed.
  Position newest_change() const;

  // Waits until this node has every committed change, so a majority of the catalog is in reach. `done` runs on `strand`.
  void Confirm(Callback<Status> done);
  // Hands out a partition id that no other caller on any node gets. `done` runs on `strand`.
  void TakeId(Callback<Result<PartitionId>> done);
  // Adds `record`. Fails with kAlreadyExists if the name is in use, or is a former or reserved name
  // that `rules` do not allow.
  //
  // For this method and the next three, `done` runs on the meta partition's strand, or on `strand`
  // if nothing could be staged. They fail like txn::RunTransaction().
  void Add(std::string name, CatalogRecord record, const NameRules& rules, ChangeDone done);
  // Several nodes may work on one deletion, and the name may change or be reused before the slowest
  // has finished. The next three methods therefore identify a record by its partition.
  //
  // SetState() fails with kNotFound if the partition has no record, or its deletion has begun,
  // which nothing undoes.
  void SetState(PartitionId partition, CatalogRecord::State state, ChangeDone done);
  // Marks an unfinished fork as kDeleting. Fails with kNotFound if the record is no longer an
  // unfinished fork. If this call races with SetState(), only one succeeds.
  void GiveUpFork(PartitionId partition, ChangeDone done);
  // Removes the record with its former names. Its forks stay related to its origin. A missing
  // record is not an error.
  void Remove(PartitionId partition, ChangeDone done);

 private:
  void TakeIds();
  void ReserveIds();
  void Reserved(const Status& committed, PartitionId first);
  struct Wanted {
    // The new state, or nullopt to remove the record.
    std::optional<CatalogRecord::State> state{};
    bool only_of_fork = false;
  };
  void Update(PartitionId partition, Wanted wanted, ChangeDone done);
  struct Edit {
    std::string name{};
    std::optional<CatalogRecord> before{};
    std::optional<CatalogRecord> after{};
    // The result of an edit without a name, which commits nothing.
    Status result{};
    // True if the edit changes other keys, which the copy in memory gets only when the entry is
    // applied.
    bool awaits_apply = false;
  };
  // `plan` runs on strand_ for each attempt, and may stage other keys.
  void Change(std::function<Result<Edit>(txn::Transaction&)> plan, ChangeDone done);
  void NoteCommitted(const Edit& edit, const txn::CommitOutcome& outcome, ChangeDone done);
  Status StageEventOfState(txn::Transaction& transaction, const Edit& edit) const;
  Status StageRemovalOfFormerNames(txn::Transaction& transaction, const std::string& name) const;
  // Returns whether it has staged anything.
  Result<bool> StageLinksOfFamily(txn::Transaction& transaction,
                                  const CatalogRecord& removed) const;
  PartitionId FindOriginOf(PartitionId partition) const QUORATE_REQUIRES(mutex_);
  // Returns at most `count` forks, including deleted ones that have forks.
  std::vector<PartitionId> ListForksOf(PartitionId origin, std::size_t count) const
      QUORATE_REQUIRES(mutex_);
  // The existing records that an entry has deleted or renamed.
  struct News {
    std::vector<PartitionId> deleted{};
    std::vector<PartitionId> renamed{};
  };
  News Apply(Lsn lsn, const std::vector<txn::KeyUpdate>& updates) QUORATE_REQUIRES(mutex_);
  void ApplyOther(const txn::KeyUpdate& update) QUORATE_REQUIRES(mutex_);
  void SetAt(Lsn lsn, const std::string& name, const std::optional<CatalogRecord>& record)
      QUORATE_REQUIRES(mutex_);
  void Set(const std::string& name, const std::optional<CatalogRecord>& record)
      QUORATE_REQUIRES(mutex_);

  // Load() sets the next two members.
  txn::TransactionManager* meta_ = nullptr;
  const EventFeed* events_ = nullptr;
  // The LSN of the snapshot that Load() read.
  Lsn loaded_at_;
  env::Strand& strand_;
  const Observer observer_;

  // The following members are used only on `strand_`.

  // The callers that wait for ids.
  std::deque<Callback<Result<PartitionId>>> waiting_;
  bool reserving_ = false;
  PartitionId next_id_;  // The block of ids that this node may hand out: [next_id_, end_of_ids_).
  PartitionId end_of_ids_;

  std::atomic<bool> any_unfinished_{false};
  ChangeJournal changes_;

  mutable Mutex mutex_;  // Guards the members below.
  std::map<std::string, CatalogRecord> records_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::string> names_ QUORATE_GUARDED_BY(mutex_);
  // Maps each former name to the present one.
  std::map<std::string, std::string> present_names_ QUORATE_GUARDED_BY(mutex_);
  // The pairs of `present_names_`, with the present name first.
  std::set<std::pair<std::string, std::string>> former_names_ QUORATE_GUARDED_BY(mutex_);
  // Pairs of an origin and its fork.
  std::set<std::pair<PartitionId, PartitionId>> forks_ QUORATE_GUARDED_BY(mutex_);
  // Maps each deleted fork that still has forks to its origin. `deleted_forks_` has the same pairs
  // with the origin first.
  std::map<PartitionId, PartitionId> origins_of_deleted_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::pair<PartitionId, PartitionId>> deleted_forks_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::string> unfinished_ QUORATE_GUARDED_BY(mutex_);
  PartitionId next_partition_ QUORATE_GUARDED_BY(mutex_){kMetaPartition.value + 1};
  // Names that this node has changed, until its replica of the meta partition applies the change.
  std::map<std::string, Lsn> ahead_ QUORATE_GUARDED_BY(mutex_);
  Position newest_change_ QUORATE_GUARDED_BY(mutex_);
  // The newest entry that OnKeys() has received.
  Lsn seen_ QUORATE_GUARDED_BY(mutex_);
  // The entries that arrived before Load().
  std::map<Lsn, std::vector<txn::KeyUpdate>> early_ QUORATE_GUARDED_BY(mutex_);
  bool loaded_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::cluster
