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

namespace quorate::cluster {

struct RepositoriesOptions {
  // The options that all partitions share. OpenPartition() adds those of the replica.
  PartitionOptions partition;
  std::size_t open_max = 4096;
  int openings_max = 1;  // See NodeOptions::openings_max.
  // The limit of waiting callers for one repository. Further callers get kResourceExhausted.
  std::size_t waiters_max = 10'000;
  // Returns the creation time of the newest webhook or script, in microseconds since 1970. A new
  // repository stores it under kAfterHooksKey, unless it is 0.
  std::function<std::int64_t()> newest_hook{};
  // Returns whether the cluster version allows CatalogRecord::creation.
  std::function<bool()> stores_creations = [] { return false; };
  // Called before a replica is opened, and after it was closed.
  std::function<void(PartitionId)> on_changed = [](PartitionId) {};
  // Called before a replica is removed, perhaps with a mutex held.
  std::function<void(PartitionId)> on_leaving = [](PartitionId) {};
  // Called before data is removed that a copy has replaced. May block.
  std::function<void()> on_replaced = [] {};

  // Chooses the first members of a new group, which include this node. An empty result means this
  // node alone.
  std::function<std::vector<ReplicaId>()> choose_members{};
  // Asks the other first members of a new group to create and open their replicas. `done` runs
  // soon, on any thread. Members that do not answer create their replicas when the group writes to
  // them.
  std::function<void(const std::string& name, const CatalogRecord& record, Callback<> done)>
      bootstrap_on_peers{};
};

// Safe from any thread.
class Repositories {
 public:
  // The referenced objects must outlive the Repositories.
  Repositories(RepositoriesOptions options, const NodeEnv& env,
               std::shared_ptr<const NodeStores> stores, DataDirectory& data, LocalRecords& records,
               Catalog& catalog, UnsyncedPartitions& unsynced, Volumes& volumes);
  ~Repositories();

  Repositories(const Repositories&) = delete;
  Repositories& operator=(const Repositories&) = delete;

  // Finds a repository, and opens it if necessary. Find() and FindOpen() also accept a former name.
  void Find(const std::string& name, FindDone done);
  // Returns null unless the repository is open and serves.
  std::shared_ptr<Repository> FindOpen(const std::string& name);
  // REQUIRES: the caller has validated the name and the branch.
  void Create(CreateRepositoryOptions options, FindDone done);
  // Deletes the repository that has this name at the time of the call. A former name does not
  // match.
  void Delete(const std::string& name, Callback<Status> done);
  void Delete(PartitionId id, Callback<Status> done);
  // Implements RepositoryManager::ReleaseUnchanged().
  void ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done);

  // Opens this node's replica of a repository, even if its creation is not finished. In all other
  // respects it works like Find().
  void Open(PartitionId partition, FindDone done);
  // Calls Open() for a caller that does not wait.
  void Wake(PartitionId partition) {
    Open(partition, [](const auto&) {});
  }
  // Works like Wake(), but a closed replica campaigns at once, as it does for a client.
  void WakeAndCampaign(PartitionId partition);
  // Stops the replica, if it is open, and runs `replace` on the storage pool before any caller can
  // open it again. `done` gets the result of `replace`.
  void Replace(PartitionId partition, std::function<Status()> replace, Callback<Status> done);
  // Runs `work` on this thread and returns its result. Returns Ok without running `work` if the
  // replica is open, fenced or busy, or if the node is stopping. An attempt to open the replica
  // waits until `work` has ended.
  Status RunIfClosed(PartitionId partition, const std::function<Status()>& work);
  // Stops the replica, if it is open. Requests fail with `why` until Replace() is called. Returns
  // kUnavailable if the node is stopping. Blocks.
  Status KeepClosed(PartitionId partition, const Error& why);
  // Removes this node's replica after another node has deleted the repository, or after the group
  // has removed the replica `only`.
  void Drop(PartitionId partition, std::optional<ReplicaId> only = std::nullopt);
  // Gives the open repository the new name that the catalog has for it.
  void Renamed(PartitionId partition);
  // Returns whether a Drop() is under way, so that the replica may still be running.
  bool IsBeingDropped(PartitionId partition) const;
  // Finishes the interrupted creation of a repository whose group this node leads.
  void Finish(PartitionId id);
  // Marks a name as "deleting" if its group has deleted the repository on behalf of a node that
  // then failed. Must be called periodically. Blocks on the store.
  void MarkRemoved();

  // Finishes creations and deletions that a crash interrupted. Blocks. REQUIRES: no other function
  // was called before.
  void Recover();

  // Returns the partitions of the repositories that are open and serve.
  std::vector<std::shared_ptr<Partition>> OpenPartitions() const;
  // Also returns the repositories that are being opened or closed, or are fenced.
  std::vector<PartitionId> ListUnclosed() const;
  // Implements RepositoryManager::ClosedSince().
  std::vector<PartitionId> ClosedSince(std::uint64_t& cursor, Closings which) const;
  // Implements RepositoryManager::ReadStored().
  Result<StoredRepository> ReadStored(PartitionId id) const;
  // Returns whether this node has a replica of the partition, open or closed. Blocks on the store.
  bool HasReplica(PartitionId partition) const;
  // Returns whether the replica has moved away, and its folder is still here for its LFS files.
  bool IsHandingOver(PartitionId partition) const;
  bool IsServing(PartitionId id) const;
  // Returns whether the replica could not be opened because of damage, or KeepClosed() has closed
  // it.
  bool IsFenced(PartitionId id) const;
  // Returns the repositories whose replicas serve nothing because of damage.
  std::vector<PartitionId> ListDamaged() const;

  // Passes `error` to `done` in the same way as a failed call would.
  void Refuse(FindDone done, Error error);

  // Removes everything that is stored under `storage_id`. Idempotent. Blocks.
  Status DestroyData(StorageId storage_id);

  // Closes repositories without users that were last requested before `before`
  // (Clock::Monotonic()). Removes those that were released unchanged while they had other users.
  void CloseIdle(std::chrono::nanoseconds before);

  // Returns the repositories without users that no client has requested since `before`, the oldest
  // first.
  std::vector<PartitionId> ListUnused(std::chrono::nanoseconds before) const;
  bool IsUsedSince(PartitionId id, std::chrono::nanoseconds before) const;
  // IsHeld() and DelayHandOver() ask the ReplicaHolds of the repository. A closed repository has no
  // holds.
  bool IsHeld(PartitionId id) const;
  bool DelayHandOver(PartitionId id);
  // Closes an unused repository although its group has other members. Returns kUnavailable if it is
  // in use.
  Status CloseUnused(PartitionId id, std::chrono::nanoseconds before);

  // Returns the number of repositories that should be closed because more than `open_max` are open.
  std::size_t CountSurplus() const;

  // Requests a stop on PartitionOptions::give_up of all partitions, including those that open
  // later. Stop() must follow.
  void GiveUp() { give_up_.request_stop(); }

  // Refuses new operations, waits for running ones and closes all repositories. Blocks, and must be
  // called only once.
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
    Handle open{};  // The repository, while the slot serves.
    // Counts the repository in the gauge as long as `open` is set.
    std::unique_ptr<env::Gauge, CountDown> counted{};
    std::optional<Error> fenced{};  // The reason why the replica is fenced.
    // True while the slot serves and its catalog record is being marked as ready.
    bool marking_ready = false;
    std::chrono::nanoseconds last_used{0};  // The time of the last use, while the slot serves.
    // False while only other members of the group have asked for the replica.
    bool has_clients = true;
    bool removed_if_unchanged = false;  // The option with which the repository was created.
    bool released = false;  // True if one of several users has called ReleaseUnchanged().
    // The callers that wait for the repository that is being opened or created.
    std::vector<FindDone> finds{};
    // The callers that try again when the running operation has ended.
    std::vector<Callback<>> retries{};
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
  // `name` is used in error messages.
  void FindOrOpen(PartitionId id, const std::string& name, Want want, FindDone done)
      QUORATE_REQUIRES(mutex_);
  void FindClosed(PartitionId id, const std::string& name, Want want, FindDone done)
      QUORATE_REQUIRES(mutex_);
  void FindReplica(PartitionId id, Want want, FindDone done);
  Result<Handle> Serve(Slot& slot) QUORATE_REQUIRES(mutex_);
  void Join(Slot& slot, FindDone done) QUORATE_REQUIRES(mutex_);
  // States whether there is room for one more open repository. kSoon means that there will be room
  // when a group has fallen asleep.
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

  // Answer() may be called with or without mutex_. It never runs `done` inline.
  void Answer(FindDone done, Result<Handle> result);
  void Answer(Callback<Status> done, Status status);

  // The functions below are the steps of operations. Each step ends in the next one, or in Settle()
  // or Forget(). They are called without mutex_.
  void StartOpening(std::string name, const CatalogRecord& record, Want want);
  enum class Creation : std::uint8_t { kNew, kResumed };
  bool ReachesMost(const std::vector<ReplicaId>& members) const;
  void ChooseAgain(const std::string& name, CatalogRecord record, const NameRules& rules);
  void AddRecord(const std::string& name, CatalogRecord record, const NameRules& rules);
  PartitionId SetSlotId(const std::string& name, const Result<PartitionId>& id);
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

  // REQUIRES: the slot serves and is not busy, and no user holds its repository.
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
  LimitedPool openings_;  // Runs the tasks that open or remove a partition.
  env::Gauge& open_gauge_;
  ChangeJournal closed_;
  ChangeJournal closed_as_leader_;

  mutable Mutex mutex_;  // Guards the members below. It is locked before the catalog's mutex.
  ConditionVariable idle_;
  Slots slots_ QUORATE_GUARDED_BY(mutex_);
  // The slots of creations that have no catalog record yet. Until a creation has a partition id,
  // its slot has a placeholder id that no partition gets.
  std::map<std::string, PartitionId> adding_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t next_placeholder_ QUORATE_GUARDED_BY(mutex_) =
      std::numeric_limits<std::uint64_t>::max();
  std::set<PartitionId> dropping_ QUORATE_GUARDED_BY(mutex_);
  std::deque<VacancyWaiter> vacancy_waiters_ QUORATE_GUARDED_BY(mutex_);
  // The earliest time at which Evict() searches again.
  std::chrono::nanoseconds next_search_ QUORATE_GUARDED_BY(mutex_){0};
  // The number of retries that are posted to the core pool and have not run yet.
  int retries_posted_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::cluster
