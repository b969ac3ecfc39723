// Repositories owns the open repositories, and opens, creates, deletes and closes them.
//
// At most one operation runs per partition. Callers that arrive while a repository is being
// opened or created queue in its slot and share the result. A name only leads to the slot, so a rename
// disturbs nothing. Callbacks run on the core pool.
//
//   (no slot) ──Find──► opening ──► serving ──idle──► closing ──► (no slot)
//             ─Create─► creating ─► serving           (or fenced, from opening, until deleted)
//             ─Delete─► deleting ─► (no slot)
//             serving ─ReleaseUnchanged─► removing ─► (no slot), or serving again
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/change_journal.h"
#include "cluster/common/limited_pool.h"
#include "cluster/common/node_env.h"
#include "cluster/common/repository.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/unsynced_partitions.h"
#include "cluster/disk/volumes.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_registry.h"
#include "env/strand.h"

namespace quorate::cluster {

struct RepositoriesOptions {
  LogMode log_mode = LogMode::kRaft;
  objects::ObjectStoreOptions objects{};
  txn::TransactionManagerOptions transactions{};
  std::size_t open_max = 4096;
  int openings_max = 1;              // NodeOptions::openings_max
  std::size_t waiters_max = 10'000;  // For one repository; beyond, kResourceExhausted.
  std::function<void(std::size_t)> on_appended{};
  std::function<std::uint64_t()> spare_bytes{};          // As PartitionOptions has it.
  std::function<std::uint64_t()> spare_bytes_in_need{};  // The same.
  std::function<std::vector<txn::ByteLimit>(PartitionId)> byte_limits{};  // The same.
  std::function<bool(PartitionId)> may_use_reserve{};                     // The same.
  std::function<std::int64_t()> newest_hook{};  // The value for kAfterHooksKey; 0: none is written.
  // Called before a replica is opened, and after it was closed.
  std::function<void(PartitionId)> on_changed = [](PartitionId) {};
  // Called before a replica is removed, perhaps with a mutex held.
  std::function<void(PartitionId)> on_leaving = [](PartitionId) {};
  // Called before data is removed that a copy has replaced. May block.
  std::function<void()> on_replaced = [] {};

  // The cluster. Without links the node stands alone.
  peer::Links* links = nullptr;
  std::function<std::uint64_t()> durable{};  // As PartitionOptions has it.
  PartitionRegistry* registry = nullptr;
  // Chooses the first members of a new group, this node among them. Empty: this node alone.
  std::function<std::vector<ReplicaId>()> choose_members{};
  // Has the other first members of a new group create and open their replicas. `done` runs soon, on
  // any thread: those that do not answer do it when the group writes to them.
  std::function<void(const std::string& name, const CatalogRecord& record, Callback<> done)>
      bootstrap_on_peers{};
  std::function<void(PartitionId id, ReplicaId leader)> on_behind{};
  OnFinding on_finding{};
};

// Safe from any thread.
class Repositories {
 public:
  // All outlive it.
  Repositories(RepositoriesOptions options, const NodeEnv& env,
               std::shared_ptr<const NodeStores> stores, DataDirectory& data, LocalRecords& records,
               Catalog& catalog, UnsyncedPartitions& unsynced, Volumes& volumes);
  ~Repositories();

  Repositories(const Repositories&) = delete;
  Repositories& operator=(const Repositories&) = delete;

  // Both also by a former name.
  void Find(const std::string& name, FindDone done);
  // Null unless it is open and serves.
  std::shared_ptr<Repository> FindOpen(const std::string& name);
  // REQUIRES: name and branch were checked.
  void Create(CreateRepositoryOptions options, FindDone done);
  // Deletes what has this name at this call. A former name is not enough.
  void Delete(const std::string& name, Callback<Status> done);
  void Delete(PartitionId id, Callback<Status> done);
  // As RepositoryManager::ReleaseUnchanged().
  void ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done);

  // Opens the replica of a repository that this node has, also one whose creation is not finished.
  // Otherwise as Find().
  void Open(PartitionId partition, FindDone done);
  // Open(), for a caller that does not wait.
  void Wake(PartitionId partition) {
    Open(partition, [](const auto&) {});
  }
  // The same, but a closed replica campaigns at once, as it does for a client.
  void WakeAndCampaign(PartitionId partition);
  // Stops the replica, if it is open, and runs `replace` on the storage pool before anybody
  // can open it again. `done` gets the result of `replace`.
  void Replace(PartitionId partition, std::function<Status()> replace, Callback<Status> done);
  // Runs `work` on this thread unless the replica is open. An opening waits for it.
  Status RunIfClosed(PartitionId partition, const std::function<Status()>& work);
  // Stops the replica, if it is open. Until Replace(), requests get `why`. Blocks.
  // kUnavailable: the node is stopping.
  Status KeepClosed(PartitionId partition, const Error& why);
  // Another node has deleted the repository, or its group has removed the replica `only`: removes this node's
  // replica of it.
  void Drop(PartitionId partition, std::optional<ReplicaId> only = std::nullopt);
  // The catalog has another name for it, which the open repository takes.
  void Renamed(PartitionId partition);
  // Drop() has not ended, so the replica may still run.
  bool IsBeingDropped(PartitionId partition) const;
  // This node leads a group whose creation was cut off: finishes it.
  void Finish(PartitionId id);
  // Now and then. Marks names as "deleting" whose group has deleted its repository for a node that then failed. Blocks on the store.
  void MarkRemoved();

  // Finishes creations and deletions that a crash interrupted. Blocks. REQUIRES: the first call.
  Status Recover();

  // Returns the partitions of the repositories that are open and serve.
  std::vector<std::shared_ptr<Partition>> OpenPartitions() const;
  // As RepositoryManager::ClosedSince().
  std::vector<PartitionId> ClosedSince(std::uint64_t& cursor, Closings which) const;
  // As RepositoryManager::ReadStored().
  Result<StoredRepository> ReadStored(PartitionId id) const;
  // Open or not. Blocks on the store.
  bool HasReplica(PartitionId partition) const;
  // Its replica has moved away, and its folder is still here for the LFS files.
  bool IsHandingOver(PartitionId partition) const;
  bool IsServing(PartitionId id) const;
  // Whether it could not be opened because of damage.
  bool IsFenced(PartitionId id) const;
  // The repositories whose replicas serve nothing because of damage.
  std::vector<PartitionId> ListDamaged() const;

  // Answers a call with `error`, as if it had been made.
  void Refuse(FindDone done, Error error);

  // Removes everything that is stored under `storage_id`. Idempotent. Blocks.
  Status DestroyData(StorageId storage_id);

  // Closes repositories without users that were last requested before `before`
  // (Clock::Monotonic()). Removes those that were released unchanged while they had other users.
  void CloseIdle(std::chrono::nanoseconds before);

  // The repositories without users that no client has requested since `before`, the oldest first.
  std::vector<PartitionId> ListUnused(std::chrono::nanoseconds before) const;
  bool IsUsedSince(PartitionId id, std::chrono::nanoseconds before) const;
  // These two ask the ReplicaHolds of the repository. A closed one has none.
  bool IsHeld(PartitionId id) const;
  bool DelayHandOver(PartitionId id);
  // Closes such a repository although its group has other members. kUnavailable: it is in use.
  Status CloseUnused(PartitionId id, std::chrono::nanoseconds before);

  // So many should be closed, because more than `open_max` are open.
  std::size_t CountSurplus() const;

  // Requests PartitionOptions::give_up of all partitions, also of later ones. Stop() must follow.
  void GiveUp() { give_up_.request_stop(); }

  // Refuses new operations, waits for running ones and closes all repositories. Blocks. Once.
  void Stop();

 private:
  class OpenRepository;
  using Handle = std::shared_ptr<OpenRepository>;

  enum class Doing { kOpening, kCreating, kServing, kFenced, kClosing, kDeleting, kRemoving };
  struct CountDown {
    void operator()(env::Gauge* gauge) const { gauge->Add(-1); }
  };
  struct Slot {
    Doing doing;
    Handle open{};                                     // While serving.
    std::unique_ptr<env::Gauge, CountDown> counted{};  // As long as `open`.
    std::optional<Error> fenced{};                     // Why.
    bool marking_ready = false;             // Serving, and its record is about to say so.
    std::chrono::nanoseconds last_used{0};  // While serving.
    bool has_clients = true;                // False while only other members have asked for it.
    bool removed_if_unchanged = false;      // As it was created.
    bool released = false;                  // Unchanged, by one of several users.
    std::vector<FindDone> finds{};          // Want what is being opened or created.
    std::vector<Callback<>> retries{};      // Ask again when this is through.
  };
  using Slots = std::map<PartitionId, Slot>;
  struct VacancyWaiter {
    std::chrono::nanoseconds since;
    Callback<FindDone> retry;
    FindDone done;
  };

  static bool IsBusy(const Slot& slot);
  static bool MayRecover(const Slot& slot);
  static bool IsUnused(const Slot& slot, std::chrono::nanoseconds before);

  enum class Want : std::uint8_t { kRepository, kReplica };
  std::optional<PartitionId> SlotOf(const std::string& name) const QUORATE_REQUIRES(mutex_);
  // `name` is for the messages.
  void FindOrOpen(PartitionId id, const std::string& name, Want want, FindDone done)
      QUORATE_REQUIRES(mutex_);
  void FindClosed(PartitionId id, const std::string& name, Want want, FindDone done)
      QUORATE_REQUIRES(mutex_);
  void FindReplica(PartitionId id, Want want, FindDone done);
  Result<Handle> Serve(Slot& slot) QUORATE_REQUIRES(mutex_);
  void Join(Slot& slot, FindDone done) QUORATE_REQUIRES(mutex_);
  void Wait(Slot& slot, Callback<> retry) QUORATE_REQUIRES(mutex_);
  // For one more open repository. kSoon: when a group has fallen asleep.
  enum class Vacancy : std::uint8_t { kThere, kSoon, kNone };
  Vacancy Evict() QUORATE_REQUIRES(mutex_);
  void WaitForVacancy(Vacancy space, Callback<FindDone> retry, FindDone done)
      QUORATE_REQUIRES(mutex_);
  void FillVacancies() QUORATE_REQUIRES(mutex_);
  void RefuseVacancyWaiters(std::chrono::nanoseconds since, const Error& why)
      QUORATE_REQUIRES(mutex_);
  Error NoSpace() const QUORATE_REQUIRES(mutex_);
  void PostRetry(Callback<> retry) QUORATE_REQUIRES(mutex_);
  void StartClosing(PartitionId id, Slot& slot, std::function<void()> then = {})
      QUORATE_REQUIRES(mutex_);
  void Release(Slot& slot, const Result<Handle>& outcome) QUORATE_REQUIRES(mutex_);

  bool IsSettled() const QUORATE_REQUIRES(mutex_);
  void WaitUntilSettled() QUORATE_REQUIRES(mutex_);

  // Called with or without it; never runs `done` inline.
  void Answer(FindDone done, Result<Handle> result);
  void Answer(Callback<Status> done, Status status);

  // Steps of operations; each ends in the next, or in Settle() or Forget(). Without mutex_.
  void StartOpening(std::string name, const CatalogRecord& record, Want want);
  enum class Creation : std::uint8_t { kNew, kResumed };
  bool ReachesMost(const std::vector<ReplicaId>& members) const;
  void ChooseAgain(const std::string& name, CatalogRecord record, NameRules rules);
  void AddRecord(const std::string& name, CatalogRecord record, NameRules rules);
  PartitionId NumberSlot(const std::string& name, const Result<PartitionId>& id);
  void EndAdding(const std::string& name);
  void ContinueCreating(std::string name, const CatalogRecord& record, Creation creation);
  Status BootstrapFirst(const CatalogRecord& record);
  void OpenNew(std::string name, const CatalogRecord& record, Creation creation);
  void CreateInside(std::string name, const CatalogRecord& record,
                    std::shared_ptr<Partition> partition, Creation creation);
  void AwaitApply(std::string name, std::shared_ptr<Partition> partition, Creation creation);
  void FinishCreating(const std::string& name, std::shared_ptr<Partition> partition);
  void FailCreating(const std::string& name, PartitionId id, std::shared_ptr<Partition> partition,
                    Error why, Creation creation);
  void StartDeleting(PartitionId id, std::shared_ptr<Partition> partition, Callback<Status> done);
  void FinishDeleting(PartitionId id, std::shared_ptr<Partition> partition, Callback<Status> done);
  void OpenPartition(const CatalogRecord& record, Partition::OpenDone done);
  Status DestroyRecords(StorageId storage_id);
  Status DestroyRemovedReplica(StorageId storage_id);
  Status UseVolumeOf(const std::string& root);
  bool HasWholeLog(PartitionId partition) const;

  // REQUIRES: the slot serves, is not busy, and nobody holds its repository.
  void StartRemoving(Slot& slot, Callback<Status> done) QUORATE_REQUIRES(mutex_);
  void RemoveUnchanged(const std::shared_ptr<Partition>& partition, Callback<Status> done);
  void FinishRemoving(PartitionId id, const std::shared_ptr<Partition>& partition,
                      Callback<Status> done);

  void Settle(PartitionId id, Result<Handle> outcome, bool marking_ready = false);
  void MarkedReady(PartitionId id, const Status& marked);
  void Deleted(PartitionId id, const std::string& name, Callback<Status> done, Status status);
  void Forget(PartitionId id);

  std::stop_source give_up_;
  const RepositoriesOptions options_;
  const NodeEnv env_;
  const std::shared_ptr<const NodeStores> stores_;
  DataDirectory& data_;
  LocalRecords& records_;
  Catalog& catalog_;
  UnsyncedPartitions& unsynced_;
  Volumes& volumes_;
  LimitedPool openings_;  // Runs what opens a partition or removes one.
  env::Gauge& open_gauge_;
  ChangeJournal closed_;
  ChangeJournal closed_as_leader_;

  mutable Mutex mutex_;  // Guards the members below. Locked before the catalog's.
  quorate::Condition idle_;
  Slots slots_ QUORATE_GUARDED_BY(mutex_);
  // The slots of creations that have no record yet. Until one has a partition, its slot has a number that no partition gets.
  std::map<std::string, PartitionId> adding_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t next_placeholder_ QUORATE_GUARDED_BY(mutex_) =
      std::numeric_limits<std::uint64_t>::max();
  std::set<PartitionId> dropping_ QUORATE_GUARDED_BY(mutex_);
  std::deque<VacancyWaiter> vacancy_waiters_ QUORATE_GUARDED_BY(mutex_);
  std::chrono::nanoseconds next_search_ QUORATE_GUARDED_BY(mutex_){0};  // Of Evict().
  int retries_posted_ QUORATE_GUARDED_BY(mutex_) = 0;  // On their way through the core pool.
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::cluster
