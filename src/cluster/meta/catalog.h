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

inline constexpr std::string_view kRepositoryKeyPrefix = access::kCatalogKeyPrefix;
inline constexpr std::string_view kNextPartitionKey = "next-partition";

// Among the keys of the meta partition, which remember it while the deleted fork has forks. Otherwise 0.
PartitionId FindOriginOfDeletedFork(const std::map<std::string, std::string>& keys,
                                    PartitionId fork);

// As in CreateRepositoryOptions.
struct NameRules {
  bool reuses_name = false;
  bool takes_settings = false;
  bool refuses_other_case = false;
};

// Reads all records from a snapshot of the meta partition, in the order of names. Blocks.
// kCorruption.
Result<std::vector<std::pair<std::string, CatalogRecord>>> ReadCatalog(const txn::Snapshot& meta);

// By the present name. Blocks. kCorruption.
Result<std::optional<CatalogRecord>> ReadRecord(const txn::Snapshot& meta, const std::string& name);

// Returns a txn::QuotaRefusal() if a quota allows no further repository with this name. Quotas that cover `former`,
// the name before a rename, do not count. A serializable transaction conflicts with others that take the same place.
Status CheckRepositoryCount(txn::Transaction& transaction, const std::string& name,
                            const std::string& former = {});

// No later repository gets a partition id below `at_least`, except from a block that a running node has reserved.
Status StageNextPartition(txn::Transaction& transaction, PartitionId at_least);

// Makes a serializable transaction conflict with a rename or the deletion of a repository. kNotFound: `name` is not its
// present name, or its deletion has begun.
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
  // Told of applied entries, after Load(), when the catalog has all of the entry.
  struct Observer {
    std::function<void(PartitionId)>
        deleted;  // By another node. Also told when the deletion begins.
    std::function<void(PartitionId)> renamed;
    // Asked before a free name is given away. An error refuses it.
    std::function<Status(const std::string&)> check_not_reserved{};
    // Reports each change of a record, also one by this node. The catalog's mutex is held.
    std::function<void(PartitionId)> changed = [](PartitionId) {};
  };

  // `strand` outlives it and may block: changes are staged on it.
  Catalog(env::Strand& strand, Observer observer);

  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // txn::TransactionManagerDeps::on_keys of the meta partition, also before Load().
  void OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates);

  // Reads everything. Before any call below. Blocks. `done` callbacks of later calls run before
  // `meta` has stopped.
  Status Load(txn::TransactionManager& meta);

  // By the present name only.
  std::optional<CatalogRecord> Find(const std::string& name) const;
  // By the present name, or a former one.
  std::optional<PartitionId> Resolve(const std::string& name) const;
  // With its present name.
  std::optional<std::pair<std::string, CatalogRecord>> FindNamed(PartitionId partition) const;
  std::optional<CatalogRecord> Find(PartitionId partition) const;
  // The present name.
  std::optional<std::string> FindName(PartitionId partition) const;
  // Returns true from the beginning of a deletion, and for a partition that has no record.
  bool IsDeleted(PartitionId partition) const;
  // Returns whether clients can find a repository under this present or former name.
  bool Knows(const std::string& name) const;
  // Returns the name of the repository from which `fork` was forked, if that still exists.
  std::optional<std::string> FindOrigin(const std::string& fork) const;
  // In the order of names.
  std::vector<std::pair<std::string, CatalogRecord>> List() const;
  // Returns at most `count` partitions in the order of ids, which a rename does not disturb.
  std::vector<PartitionId> ListPartitionsAfter(PartitionId partition, std::size_t count) const;
  // Every copy in memory of the meta partition has the entries up to here.
  Lsn position() const;
  // At least the partitions of which a later entry has changed the record or the descriptor.
  // Nothing: `lsn` is too long ago, or before Load(). A reader takes its next `lsn` from position() before this call.
  std::optional<std::set<PartitionId>> ListChangedAfter(Lsn lsn) const {
    return changes_.ListAfter(lsn.value);
  }
  // At most `count` of its origins, its forks and their relatives, the closest first. Those with forks may have been deleted.
  std::vector<PartitionId> ListFamily(PartitionId partition, std::size_t count = SIZE_MAX) const;
  // The first origin of its family, which may have been deleted. Itself if it is no fork.
  PartitionId FindFirstOrigin(PartitionId partition) const;
  // Those that are not kReady.
  std::vector<std::pair<std::string, CatalogRecord>> ListUnfinished() const;
  // Takes no lock unless some record is unfinished.
  bool IsUnfinishedFork(const std::string& name) const;
  std::size_t size() const;
  // Ids below it were handed out once, and are never handed out again.
  PartitionId next_partition() const;
  // The newest entry with which this node has added or changed a record. It is committed.
  Position newest_change() const;

  // Waits until this node has every committed change, so a majority of the catalog is in reach. `done` runs on `strand`.
  void Confirm(Callback<Status> done);
  // Hands out a partition id that no other caller on any node gets. `done` runs on `strand`.
  void TakeId(Callback<Result<PartitionId>> done);
  // Takes `record` in. kAlreadyExists, also for a former or reserved name unless `rules` allow it. `done` of this and the next
  // three runs on the meta partition's strand, or on `strand` if nothing could be staged; the
  // errors are those of txn::RunTransaction().
  void Add(std::string name, CatalogRecord record, NameRules rules, ChangeDone done);
  // Several nodes may work on one deletion, and the name may change or be in use again before the slowest is through. So these
  // go by the partition. kNotFound: it has no record, or its deletion has begun, which nothing undoes.
  void SetState(PartitionId partition, CatalogRecord::State state, ChangeDone done);
  // Marks an unfinished fork as kDeleting. kNotFound: it is none any more. Of this and SetState() only one succeeds.
  void GiveUpFork(PartitionId partition, ChangeDone done);
  // With its former names. Its forks stay related to its origin. Ok, too, if there is no such record.
  void Remove(PartitionId partition, ChangeDone done);

 private:
  void TakeIds();
  void ReserveIds();
  void Reserved(const Status& committed, PartitionId first);
  struct Wanted {
    std::optional<CatalogRecord::State> state{};  // Nothing: the record is removed.
    bool only_of_fork = false;
  };
  void Update(PartitionId partition, Wanted wanted, ChangeDone done);
  struct Edit {
    std::string name{};
    std::optional<CatalogRecord> before{};
    std::optional<CatalogRecord> after{};
    Status result{};            // Of an edit without a name, which commits nothing.
    bool awaits_apply = false;  // It changes other keys, which the copy in memory gets only then.
  };
  // `plan` runs on strand_ for each attempt, and may stage other keys.
  void Change(std::function<Result<Edit>(txn::Transaction&)> plan, ChangeDone done);
  void NoteCommitted(const Edit& edit, const txn::CommitOutcome& outcome, ChangeDone done);
  Status StageRemovalOfFormerNames(txn::Transaction& transaction, const std::string& name) const;
  // Returns whether it has staged anything.
  Result<bool> StageLinksOfFamily(txn::Transaction& transaction,
                                  const CatalogRecord& removed) const;
  PartitionId FindOriginOf(PartitionId partition) const QUORATE_REQUIRES(mutex_);
  // At most `count`, also deleted ones that have forks.
  std::vector<PartitionId> ListForksOf(PartitionId origin, std::size_t count) const
      QUORATE_REQUIRES(mutex_);
  // What an entry has done to the records that were there before it.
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

  txn::TransactionManager* meta_ = nullptr;  // Set by Load().
  Lsn loaded_at_;                            // The same.
  env::Strand& strand_;
  const Observer observer_;

  // Used on strand_ alone.
  std::deque<Callback<Result<PartitionId>>> waiting_;  // For ids.
  bool reserving_ = false;
  PartitionId next_id_;  // The block of ids that this node may hand out: [next_id_, end_of_ids_).
  PartitionId end_of_ids_;

  std::atomic<bool> any_unfinished_{false};
  ChangeJournal changes_;

  mutable Mutex mutex_;  // Guards the members below.
  std::map<std::string, CatalogRecord> records_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::string> names_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, std::string> present_names_ QUORATE_GUARDED_BY(mutex_);  // By former name.
  // The same pairs, with the present name first.
  std::set<std::pair<std::string, std::string>> former_names_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::pair<PartitionId, PartitionId>> forks_ QUORATE_GUARDED_BY(mutex_);  // By origin.
  // By deleted fork that still has forks, and the same pairs by origin.
  std::map<PartitionId, PartitionId> origins_of_deleted_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::pair<PartitionId, PartitionId>> deleted_forks_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::string> unfinished_ QUORATE_GUARDED_BY(mutex_);
  PartitionId next_partition_ QUORATE_GUARDED_BY(mutex_){kMetaPartition.value + 1};
  // Names that this node has changed, until its replica of the meta partition applies the change.
  std::map<std::string, Lsn> ahead_ QUORATE_GUARDED_BY(mutex_);
  Position newest_change_ QUORATE_GUARDED_BY(mutex_);
  Lsn seen_ QUORATE_GUARDED_BY(mutex_);  // The newest entry of which OnKeys() was told.
  std::map<Lsn, std::vector<txn::KeyUpdate>> early_ QUORATE_GUARDED_BY(mutex_);  // Before Load().
  bool loaded_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::cluster
