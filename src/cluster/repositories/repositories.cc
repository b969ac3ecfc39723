#include "cluster/repositories/repositories.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

#include "base/catch_exceptions.h"
#include "base/check.h"
#include "cluster/common/may_have_replica.h"
#include "cluster/partition/family_folders.h"
#include "cluster/repositories/open_repository.h"
#include "env/wait.h"

namespace quorate::cluster {

using internal::IsInside;
using internal::NoSuch;
using internal::Stopping;

namespace {

constexpr std::chrono::seconds kMarkingTimeout(1);
constexpr std::size_t kRelativesSharedWithMax = 32;

}  // namespace

Repositories::Repositories(RepositoriesOptions options, const NodeEnv& env,
                           std::shared_ptr<const NodeStores> stores, DataDirectory& data,
                           LocalRecords& records, Catalog& catalog, UnsyncedPartitions& unsynced,
                           Volumes& volumes)
    : options_(std::move(options)),
      env_(env),
      stores_(std::move(stores)),
      data_(data),
      records_(records),
      catalog_(catalog),
      unsynced_(unsynced),
      volumes_(volumes),
      openings_(env_.storage, env_.clock, env_.metrics, "storage/openings", options_.openings_max),
      open_gauge_(env_.metrics.GetGauge("quorate_partitions_open",
                                        "Partitions of repositories that are open here.", {})) {
}

Repositories::~Repositories() {
  QUORATE_CHECK(slots_.empty());
}

std::optional<PartitionId> Repositories::SlotOf(const std::string& name) const {
  const std::optional<PartitionId> id = catalog_.Resolve(name);
  const auto adding = id ? adding_.end() : adding_.find(name);
  return adding == adding_.end() ? id : adding->second;
}

void Repositories::Find(const std::string& name, FindDone done) {
  const MutexLock lock(mutex_);
  const std::optional<PartitionId> id = SlotOf(name);
  if (!id) {
    Answer(std::move(done), stopping_ ? Stopping() : NoSuch(name));
    return;
  }
  FindOrOpen(*id, name, Want::kRepository, std::move(done));
}

void Repositories::Open(PartitionId partition, FindDone done) {
  FindReplica(partition, Want::kReplica, std::move(done));
}

void Repositories::WakeAndCampaign(PartitionId partition) {
  FindReplica(partition, Want::kRepository, [](const auto&) {});
}

void Repositories::FindReplica(PartitionId id, Want want, FindDone done) {
  const MutexLock lock(mutex_);
  if (const std::optional<std::string> name = catalog_.FindName(id)) {
    FindOrOpen(id, *name, want, std::move(done));
  } else {
    Answer(std::move(done), internal::WasDeleted());
  }
}

void Repositories::FindOrOpen(PartitionId id, const std::string& name, Want want, FindDone done) {
  if (stopping_) {
    Answer(std::move(done), Stopping());
    return;
  }
  const auto found = slots_.find(id);
  if (found == slots_.end()) {
    FindClosed(id, name, want, std::move(done));
    return;
  }
  Slot& slot = found->second;
  slot.has_clients = slot.has_clients || want == Want::kRepository;
  if (MayRecover(slot)) {
    StartClosing(id, slot);
  }
  switch (slot.doing) {
    case Doing::kServing:
      Answer(std::move(done), Serve(slot));
      break;
    case Doing::kOpening:
    case Doing::kCreating:
      Join(slot, std::move(done));
      break;
    case Doing::kClosing:
    case Doing::kRemoving:
      if (slot.retries.size() >= options_.waiters_max) {
        Answer(std::move(done), Error(Code::kResourceExhausted, "too many wait for " + name));
        break;
      }
      slot.retries.emplace_back([this, id, name, want, done = std::move(done)]() mutable {
        if (want == Want::kRepository) {
          Find(name, std::move(done));  // The name may lead to another partition by then.
        } else {
          Open(id, std::move(done));
        }
      });
      break;
    case Doing::kFenced:
      Answer(std::move(done), *slot.fenced);
      break;
    case Doing::kDeleting:
      Answer(std::move(done), NoSuch(name));
      break;
  }
}

std::shared_ptr<Repository> Repositories::FindOpen(const std::string& name) {
  const MutexLock lock(mutex_);
  const std::optional<PartitionId> id = catalog_.Resolve(name);
  const auto found = id ? slots_.find(*id) : slots_.end();
  if (stopping_ || found == slots_.end() || found->second.doing != Doing::kServing) {
    return nullptr;
  }
  found->second.has_clients = true;
  Result<Handle> handle = Serve(found->second);
  return handle ? *std::move(handle) : nullptr;
}

void Repositories::FindClosed(PartitionId id, const std::string& name, Want want, FindDone done) {
  const std::optional<CatalogRecord> record = catalog_.Find(id);
  if (!record || record->state == CatalogRecord::State::kDeleting) {
    Answer(std::move(done), NoSuch(name));
    return;
  }
  // A group needs its members. The nodes of the clients limit how many groups are awake.
  if (const Vacancy space = Evict(); space != Vacancy::kThere && want == Want::kRepository) {
    WaitForVacancy(
        space, [this, name](FindDone again) { Find(name, std::move(again)); }, std::move(done));
    return;
  }
  const bool created = record->state == CatalogRecord::State::kReady || want == Want::kReplica;
  Slot slot{.doing = created ? Doing::kOpening : Doing::kCreating,
            .has_clients = want == Want::kRepository};
  slot.finds.push_back(std::move(done));
  slots_.emplace(id, std::move(slot));
  openings_.Post([this, name = catalog_.FindName(id).value_or(name), record = *record, created,
                  want]() mutable {
    if (created) {
      StartOpening(std::move(name), record, want);
    } else {
      ContinueCreating(std::move(name), record, Creation::kResumed);
    }
  });
}

Result<Repositories::Handle> Repositories::Serve(Slot& slot) {
  const auto status = slot.open->transactions().status();
  if (status.fenced) {
    return status.damaged ? Error(Code::kCorruption,
                                  fmt::format("the replica of {} is fenced; the log has the reason",
                                              slot.open->name()))
                          : Error(Code::kUnavailable,
                                  fmt::format("{} is opened again when running requests end",
                                              slot.open->name()));
  }
  if (slot.open->partition_handle()->is_deleted()) {
    return NoSuch(slot.open->name()).WithDetail(std::make_shared<internal::DeletedInGroup>());
  }
  slot.last_used = env_.clock.Monotonic();
  return slot.open;
}

void Repositories::Join(Slot& slot, FindDone done) {
  if (slot.finds.size() >= options_.waiters_max) {
    Answer(std::move(done),
           Error(Code::kResourceExhausted, "too many requests wait for this repository"));
    return;
  }
  slot.finds.push_back(std::move(done));
}

// Busy: somebody will call Settle() or Forget(), or MarkedReady().
bool Repositories::IsBusy(const Slot& slot) {
  return slot.marking_ready || (slot.doing != Doing::kServing && slot.doing != Doing::kFenced);
}

// It was fenced by a read or write that failed, not by damage: opening it again may help.
bool Repositories::MayRecover(const Slot& slot) {
  // While somebody holds the old partition, a second one may not use the same files.
  if (IsBusy(slot) || slot.open == nullptr || slot.open.use_count() > 1) {
    return false;
  }
  const auto status = slot.open->transactions().status();
  return status.fenced && !status.damaged;
}

void Repositories::StartClosing(PartitionId id, Slot& slot, std::function<void()> then) {
  slot.doing = Doing::kClosing;
  const std::shared_ptr<Partition> partition = slot.open->partition_handle();
  slot.open.reset();
  slot.counted.reset();
  const bool led = partition->transactions().status().leading || !partition->has_others();
  partition->Stop([this, id, partition, led, then = std::move(then)] {
    const auto status = partition->transactions().status();
    // If its objects cannot be written, the next opening takes them from the log.
    if (status.applied > status.objects_durable && !status.fenced && partition->FlushObjects()) {
      unsynced_.Add(records_.StoredAs(partition->id()), status.applied);
    }
    if (then) {
      then();
    }
    closed_.Add(id);
    if (led) {
      closed_as_leader_.Add(id);
    }
    options_.on_changed(id);
    Forget(id);
  });
}

void Repositories::Replace(PartitionId partition, std::function<Status()> replace,
                           Callback<Status> done) {
  const MutexLock lock(mutex_);
  if (stopping_ || !catalog_.FindName(partition)) {
    Answer(std::move(done), stopping_ ? Stopping() : internal::WasDeleted());
    return;
  }
  const auto found = slots_.find(partition);
  if (found != slots_.end() && IsBusy(found->second)) {
    found->second.retries.emplace_back(
        [this, partition, replace = std::move(replace), done = std::move(done)]() mutable {
          Replace(partition, std::move(replace), std::move(done));
        });
    return;
  }
  auto result = std::make_shared<Callback<Status>>(std::move(done));
  std::function<void()> run = [this, replace = std::move(replace), result = std::move(result)] {
    Answer(std::move(*result), replace());
  };
  if (found != slots_.end() && found->second.open != nullptr) {
    StartClosing(partition, found->second, std::move(run));
    return;
  }
  slots_.insert_or_assign(partition, Slot{.doing = Doing::kClosing});
  openings_.Post([this, partition, run = std::move(run)] {
    run();
    Forget(partition);
  });
}

Status Repositories::RunIfClosed(PartitionId partition, const std::function<Status()>& work) {
  if (const MutexLock lock(mutex_);
      stopping_ || !slots_.try_emplace(partition, Slot{.doing = Doing::kClosing}).second) {
    return Ok();
  }
  Status done = CatchExceptions(work);
  Forget(partition);
  return done;
}

// Another request may open it again before the slot says why not.
Status Repositories::KeepClosed(PartitionId partition, const Error& why) {
  while (true) {
    QUORATE_TRY(env::Await<Status>([&](auto done) { Replace(partition, Ok, std::move(done)); }));
    const MutexLock lock(mutex_);
    if (stopping_ || !catalog_.FindName(partition)) {
      return stopping_ ? Stopping() : internal::WasDeleted();
    }
    if (slots_.try_emplace(partition, Slot{.doing = Doing::kFenced, .fenced = why}).second) {
      return Ok();
    }
  }
}

void Repositories::StartOpening(std::string name, const CatalogRecord& record, Want want) {
  OpenPartition(record, [this, name = std::move(name), record,
                         want](Result<std::shared_ptr<Partition>> opened) mutable {
    if (!opened) {
      // A repository that should be there is not: that is damage, whatever it is called below.
      Error why = std::move(opened).error();
      if (why.code() == Code::kNotFound && options_.partition.links != nullptr) {
        Settle(record.partition, internal::NoReplicaHere());
        return;
      }
      if (why.code() == Code::kNotFound) {
        why = Error(Code::kCorruption, why.message());
      }
      env_.logger.Fail("repository cannot be opened",
                       {{"repository", name}, {"reason", why.ToString()}});
      Settle(record.partition, std::move(why));
      return;
    }
    const std::shared_ptr<Partition> partition = *std::move(opened);
    if (partition->has_others()) {
      partition->FindLeader(want == Want::kRepository ? Partition::Hurry::kNow
                                                      : Partition::Hurry::kSoon);
    }
    // Another member may know of entries that are not here yet. MarkRemoved() needs a deleted one open, to free its name.
    const Result<bool> inside =
        partition->has_others() || partition->is_deleted() ? true : IsInside(*partition);
    if (inside && *inside) {
      Settle(record.partition, std::make_shared<OpenRepository>(name, partition));
      return;
    }
    if (inside && HasWholeLog(record.partition)) {
      env_.logger.Warn(
          "the replica that a recovery has kept had nothing: the repository begins empty",
          {{"repository", name}});
      CreateInside(std::move(name), record, partition, Creation::kResumed);
      return;
    }
    Error why = inside ? Error(Code::kCorruption,
                               fmt::format("partition {} has no repository", partition->id().value))
                       : inside.error();
    partition->Stop([this, partition, why = std::move(why)]() mutable {
      Settle(partition->id(), std::move(why));
    });
  });
}

// Nothing was cut from it, and it did not begin with a copy.
bool Repositories::HasWholeLog(PartitionId partition) const {
  const Result<Position> truncated = stores_->logs->FindTruncated(records_.StoredAs(partition));
  return truncated && truncated->lsn == kBootstrapPosition.lsn;
}

// A disk may have been mounted there since the node started. It must be known before anything is
// written to it, or the log would be cut although nobody synced the objects.
//
// A repository without objects has no folder. When it gets one, it lies where the others are.
Status Repositories::UseVolumeOf(const std::string& root) {
  const std::string parent = std::filesystem::path(root).parent_path().string();
  return volumes_.Use(env_.files.Exists(root) ? root : parent);
}

void Repositories::OpenPartition(const CatalogRecord& record, Partition::OpenDone done) {
  const StorageId storage_id = records_.StoredAs(record.partition);
  options_.on_changed(record.partition);
  if (Status used = UseVolumeOf(data_.partition(storage_id)); !used) {
    std::move(done)(std::move(used).error());
    return;
  }
  const PartitionId id = record.partition;
  PartitionOptions options = options_.partition;
  options.id = id;
  options.storage_id = storage_id;
  options.root = data_.partition(storage_id);
  options.format = record.format;
  options.installed = unsynced_.Take(storage_id);
  options.list_relatives = [this, id] {
    const auto exists = [this](const std::string& folder) { return env_.files.Exists(folder); };
    return FindFamilyFolders(id, catalog_, records_, data_,
                             {.count = kRelativesSharedWithMax, .is_useful = exists});
  };
  options.list_packs_lost_by_relatives = [this, id] {
    return ListPacksLostByRelatives(id, catalog_, records_, data_, *stores_->store, env_.files);
  };
  options.has_absent_relative = [this, id] {
    return HasAbsentRelative(id, catalog_, records_, data_, env_.files);
  };
  options.give_up = give_up_.get_token();
  Partition::Open(std::move(options), env_, stores_, std::move(done));
}

// Opening or creating is through.
void Repositories::Settle(PartitionId id, Result<Handle> outcome, bool marking_ready) {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  QUORATE_CHECK(found != slots_.end());
  Slot& slot = found->second;
  QUORATE_CHECK(slot.doing == Doing::kOpening || slot.doing == Doing::kCreating);
  if (outcome) {
    slot.doing = Doing::kServing;
    slot.open = *outcome;
    if (std::optional<std::string> name =
            catalog_.FindName(id)) {  // It may have changed meanwhile.
      slot.open->SetName(*std::move(name));
    }
    open_gauge_.Add(1);
    slot.counted.reset(&open_gauge_);
    slot.marking_ready = marking_ready;
    slot.last_used = env_.clock.Monotonic();
    Release(slot, outcome);
  } else if (slot.doing == Doing::kOpening && outcome.error().code() == Code::kCorruption) {
    slot.doing = Doing::kFenced;
    slot.fenced = outcome.error();
    Release(slot, outcome);
  } else {
    Release(slot, outcome);
    slots_.erase(found);
  }
}

void Repositories::Renamed(PartitionId partition) {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(partition);
  std::optional<std::string> name = catalog_.FindName(partition);
  if (name && found != slots_.end() && found->second.open != nullptr) {
    found->second.open->SetName(*std::move(name));
  }
}

// Closing or deleting is through.
void Repositories::Forget(PartitionId id) {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  QUORATE_CHECK(found != slots_.end());
  Release(found->second, internal::WasDeleted());
  slots_.erase(found);
  FillVacancies();
}

// Everything is posted before Stop() can see that the slot is not busy any more.
void Repositories::Release(Slot& slot, const Result<Handle>& outcome) {
  for (FindDone& done : std::exchange(slot.finds, {})) {
    Answer(std::move(done), outcome);
  }
  for (Callback<>& retry : std::exchange(slot.retries, {})) {
    PostRetry(std::move(retry));
  }
  idle_.NotifyAll();
}

void Repositories::PostRetry(Callback<> retry) {
  ++retries_posted_;
  env_.core.Post([this, retry = std::move(retry)]() mutable {
    std::move(retry)();
    const MutexLock lock(mutex_);
    --retries_posted_;
    idle_.NotifyAll();
  });
}

void Repositories::Answer(FindDone done, Result<Handle> result) {
  env_.core.Post([done = std::move(done), result = std::move(result)]() mutable {
    if (!result) {
      std::move(done)(std::move(result).error());
      return;
    }
    std::move(done)(std::shared_ptr<Repository>(*std::move(result)));
  });
}

void Repositories::Answer(Callback<Status> done, Status status) {
  env_.core.Post([done = std::move(done), status = std::move(status)]() mutable {
    std::move(done)(std::move(status));
  });
}

void Repositories::Refuse(FindDone done, Error error) {
  Answer(std::move(done), std::move(error));
}

std::vector<std::shared_ptr<Partition>> Repositories::OpenPartitions() const {
  const MutexLock lock(mutex_);
  std::vector<std::shared_ptr<Partition>> open;
  for (const auto& [id, slot] : slots_) {
    if (slot.doing == Doing::kServing) {
      open.push_back(slot.open->partition_handle());
    }
  }
  return open;
}

std::vector<PartitionId> Repositories::ListUnclosed() const {
  const MutexLock lock(mutex_);
  return slots_ | std::views::keys | std::ranges::to<std::vector>();
}

std::vector<PartitionId> Repositories::ClosedSince(std::uint64_t& cursor, Closings which) const {
  const ChangeJournal& journal = which == Closings::kAll ? closed_ : closed_as_leader_;
  const auto closed = journal.ListAfter(std::exchange(cursor, journal.newest()));
  return closed ? std::vector(closed->begin(), closed->end())
                : catalog_.ListPartitionsAfter({}, std::numeric_limits<std::size_t>::max());
}

Result<StoredRepository> Repositories::ReadStored(PartitionId id) const {
  const auto named = catalog_.FindNamed(id);
  if (!named) {
    return internal::WasDeleted();
  }
  const StorageId storage_id = records_.StoredAs(id);
  const Result<log::StoredReplica> log = stores_->logs->FindReplica(storage_id);
  txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(storage_id, *stores_->store));
  const bool has_unapplied = log && log->last > snapshot.lsn();
  return StoredRepository{.name = named->first,
                          .partition = id,
                          .id = internal::kFirstRepository,
                          .snapshot = std::move(snapshot),
                          .identity = named->second.identity,
                          .has_unapplied = has_unapplied};
}

bool Repositories::HasReplica(PartitionId partition) const {
  return MayHaveReplica(*stores_->logs, records_.StoredAs(partition));
}

bool Repositories::IsServing(PartitionId id) const {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  return found != slots_.end() && found->second.doing == Doing::kServing;
}

bool Repositories::IsFenced(PartitionId id) const {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  return found != slots_.end() && found->second.doing == Doing::kFenced;
}

std::vector<PartitionId> Repositories::ListDamaged() const {
  std::vector<PartitionId> damaged;
  const MutexLock lock(mutex_);
  for (const auto& [id, slot] : slots_) {
    const bool open = slot.doing == Doing::kServing && slot.open != nullptr;
    if (slot.doing == Doing::kFenced || (open && slot.open->transactions().status().damaged)) {
      damaged.push_back(id);
    }
  }
  return damaged;
}

void Repositories::Stop() {
  const MutexLock lock(mutex_);
  QUORATE_CHECK(!stopping_);
  stopping_ = true;
  RefuseVacancyWaiters(std::chrono::nanoseconds::max(), Stopping());
  // Without a majority nothing can be marked. The next start does it.
  const auto timeout = std::chrono::steady_clock::now() + kMarkingTimeout;
  while (!IsSettled() && idle_.WaitUntil(mutex_, timeout)) {
  }
  for (auto& [id, slot] : slots_) {
    if (std::exchange(slot.marking_ready, false)) {
      Release(slot, Result<Handle>(slot.open));
    }
  }
  WaitUntilSettled();
  for (auto& [id, slot] : slots_) {
    if (slot.open != nullptr) {
      StartClosing(id, slot);
    }
  }
  WaitUntilSettled();
  slots_.clear();  // What is fenced.
}

bool Repositories::IsSettled() const {
  return retries_posted_ == 0 &&
         std::ranges::none_of(slots_, [](const auto& item) { return IsBusy(item.second); });
}

void Repositories::WaitUntilSettled() {
  while (!IsSettled()) {
    idle_.Wait(mutex_);
  }
}

}  // namespace quorate::cluster
