// Creating and deleting repositories, and finishing after a crash what was begun.

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "cluster/common/head_choice.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/task_group.h"
#include "cluster/disk/inventory_record.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/repositories/repositories.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {

using internal::BeingDeleted;
using internal::Exists;
using internal::IsInside;
using internal::kFirstRepository;
using internal::NoSuch;
using internal::Stopping;

namespace {

using Found = Result<std::shared_ptr<Repository>>;

// kNotFound: it was there, and has been removed.
Status StageCreation(const std::string& name, const CatalogRecord& record,
                     const RepositoriesOptions& setup, txn::Transaction& transaction) {
  if (QUORATE_TRY(transaction.FindKey(internal::kRemovedKey))) {
    return NoSuch(name);
  }
  QUORATE_TRY(
      transaction.StageRepositoryCreate(kFirstRepository, record.format, record.default_branch));
  if (record.origin == PartitionId{} &&
      record.default_branch == CreateRepositoryOptions().default_branch) {
    QUORATE_TRY(
        transaction.StageKey(std::string(kHeadChoiceKey), std::nullopt, std::string(kHeadIsOpen)));
  }
  if (const std::int64_t newest_hook = setup.newest_hook(); newest_hook > 0) {
    std::string time;
    AppendBigEndian64(time, static_cast<std::uint64_t>(newest_hook));
    QUORATE_TRY(transaction.StageKey(std::string(kAfterHooksKey), std::nullopt, std::move(time)));
  }
  return Ok();
}

// This node knows of its own commit. It needs a read barrier only if another member has finished the creation.
void ReadCreated(txn::TransactionManager& transactions, Callback<Result<txn::Snapshot>> done) {
  transactions.ReadKnown(
      [&transactions, done = std::move(done)](Result<txn::Snapshot> known) mutable {
        if (known) {
          if (const auto inside = known->FindRepository(kFirstRepository);
              !inside || !inside->has_value()) {
            transactions.ReadSnapshot(std::move(done));
            return;
          }
        }
        std::move(done)(std::move(known));
      });
}

// Passes a repository on once its replica has applied the creation.
Callback<Found> AnswerWhenCreated(Callback<Found> done, Code failure, env::StrandPool& core) {
  return [done = std::move(done), failure, &core](Found found) mutable {
    if (!found) {
      std::move(done)(std::move(found));
      return;
    }
    txn::TransactionManager& transactions = (*found)->transactions();
    ReadCreated(transactions, [done = std::move(done), failure, &core, found = std::move(found)](
                                  const Result<txn::Snapshot>& snapshot) mutable {
      Status read =
          snapshot ? Ok()
                   : Status(Error(failure,
                                  "the repository was created, but this node cannot read it yet: " +
                                      snapshot.error().message()));

      core.Post(
          [done = std::move(done), found = std::move(found), read = std::move(read)]() mutable {
            std::move(done)(read ? std::move(found) : Found(read.error()));
          });
    });
  };
}

}  // namespace

void Repositories::Create(CreateRepositoryOptions options, FindDone done) {
  const MutexLock lock(mutex_);
  if (stopping_) {
    Answer(std::move(done), Stopping());
    return;
  }
  const std::string name = options.name;
  const std::optional<CatalogRecord> known = catalog_.Find(name);
  const auto adding = adding_.find(name);
  const auto found = adding != adding_.end() ? slots_.find(adding->second)
                     : known                 ? slots_.find(known->partition)
                                             : slots_.end();
  if (found != slots_.end()) {
    Slot& slot = found->second;
    const bool ends_soon = slot.doing == Doing::kCreating || slot.doing == Doing::kRemoving;
    if (ends_soon && slot.retries.size() < options_.waiters_max) {
      slot.retries.emplace_back(
          [this, options = std::move(options), done = std::move(done)]() mutable {
            Create(std::move(options), std::move(done));
          });
      return;
    }
    if (slot.doing == Doing::kDeleting) {
      Answer(std::move(done), BeingDeleted(name));
      return;
    }
  }
  if (known || found != slots_.end()) {
    Answer(std::move(done), known ? NameInUse(name, *known) : Exists(name));
    return;
  }
  if (const Vacancy space = Evict(); space != Vacancy::kThere) {
    WaitForVacancy(
        space, [this, options](FindDone again) { Create(options, std::move(again)); },
        std::move(done));
    return;
  }
  Slot slot{.doing = Doing::kCreating, .removed_if_unchanged = options.removed_if_unchanged};
  slot.finds.push_back(std::move(done));
  const PartitionId placeholder{next_placeholder_--};
  slots_.emplace(placeholder, std::move(slot));
  adding_.emplace(name, placeholder);
  CatalogRecord record{.state = CatalogRecord::State::kCreating,
                       .format = options.format,
                       .default_branch = std::move(options.default_branch)};
  if (options.origin != PartitionId{}) {
    record.origin = options.origin;
    record.forked_by = records_.identity()->node;
  }
  record.identity = {
      .random = env_.random.Next() | 1,
      .forked_from = options.origin == kMetaPartition ? PartitionId{} : options.origin,
      .forked_at = options.origin_at};
  if (options.creation && options_.stores_creations()) {
    record.creation = *std::move(options.creation);
    if (record.creation.unix_seconds == 0) {
      record.creation.unix_seconds = std::max<std::int64_t>(env_.wall.NowSeconds(), 1);
    }
  }
  const NameRules rules{.reuses_name = options.reuses_name,
                        .takes_settings = options.takes_settings,
                        .refuses_other_case = options.refuses_other_case,
                        .author = std::move(options.author),
                        .source = std::move(options.source),
                        .is_restored = options.is_restored};
  if (!options.members.empty()) {
    std::ranges::transform(options.members, std::back_inserter(record.first_members),
                           FirstReplicaId);
    std::ranges::sort(record.first_members);
  } else {
    record.first_members = options_.choose_members();
    if (!ReachesMost(record.first_members)) {
      ChooseAgain(name, std::move(record), rules);
      return;
    }
  }
  AddRecord(name, std::move(record), rules);
}

bool Repositories::ReachesMost(const std::vector<ReplicaId>& members) const {
  const auto is_reached = [this](ReplicaId member) {
    return NodeOf(member) == records_.identity()->node ||
           options_.partition.links->Reaches(NodeOf(member));
  };
  return members.size() < 2 || 2 * std::ranges::count_if(members, is_reached) > std::ssize(members);
}

// A node that is cut off cannot tell which others are lost for good. A group of those would never have a majority.
void Repositories::ChooseAgain(const std::string& name, CatalogRecord record,
                               const NameRules& rules) {
  catalog_.Confirm([this, name, record = std::move(record), rules](Status current) mutable {
    if (!current) {
      const PartitionId placeholder = SetSlotId(name, current.error());
      EndAdding(name);
      Settle(placeholder, std::move(current).error());
      return;
    }
    const MutexLock lock(mutex_);
    record.first_members = options_.choose_members();
    AddRecord(name, std::move(record), rules);
  });
}

// The slot has the id of its partition before any caller can find that id in the catalog.
void Repositories::AddRecord(const std::string& name, CatalogRecord record,
                             const NameRules& rules) {
  catalog_.TakeId([this, name, record = std::move(record),
                   rules](const Result<PartitionId>& id) mutable {
    record.partition = SetSlotId(name, id);
    auto proceed = [this, name, record](Status added) {
      EndAdding(name);
      if (!added) {
        const bool is_crowded = added.error().code() == Code::kConflict;
        Settle(record.partition,
               is_crowded
                   ? Error(Code::kUnavailable, "too many repositories are being created; try again")
                   : std::move(added).error());
        return;
      }
      QUORATE_FAULT("cluster.create_after_meta");
      openings_.Post([this, name, record] { ContinueCreating(name, record, Creation::kNew); });
    };
    if (id) {
      catalog_.Add(name, std::move(record), rules, std::move(proceed));
    } else {
      proceed(id.error());
    }
  });
}

// Returns the partition id that the slot has afterwards.
PartitionId Repositories::SetSlotId(const std::string& name, const Result<PartitionId>& id) {
  const MutexLock lock(mutex_);
  PartitionId& slot_id = adding_.at(name);
  if (id) {
    auto slot = slots_.extract(slot_id);
    slot_id = slot.key() = *id;
    slots_.insert(std::move(slot));
  }
  return slot_id;
}

void Repositories::EndAdding(const std::string& name) {
  const MutexLock lock(mutex_);
  adding_.erase(name);
}

// Also where a creation continues that a crash or an error cut off: every step may have been made.
void Repositories::ContinueCreating(std::string name, const CatalogRecord& record,
                                    Creation creation) {
  Status bootstrapped = BootstrapFirst(record);
  if (!bootstrapped && internal::IsNoReplica(bootstrapped.error())) {
    Settle(record.partition, std::move(bootstrapped).error());  // Another node creates it.
    return;
  }
  if (!bootstrapped) {
    FailCreating(name, record.partition, nullptr, std::move(bootstrapped).error(), creation);
    return;
  }
  QUORATE_FAULT("cluster.create_after_bootstrap");
  if (record.first_members.size() < 2) {
    OpenNew(std::move(name), record, creation);
    return;
  }
  options_.bootstrap_on_peers(name, record, [this, name, record, creation] {
    openings_.Post([this, name, record, creation] { OpenNew(name, record, creation); });
  });
}

void Repositories::OpenNew(std::string name, const CatalogRecord& record, Creation creation) {
  OpenPartition(record, [this, name = std::move(name), record,
                         creation](Result<std::shared_ptr<Partition>> opened) mutable {
    // The others have finished the creation, and have removed this replica since.
    if (!opened && opened.error().code() == Code::kNotFound && record.first_members.size() > 1) {
      Settle(record.partition, internal::NoReplicaHere());
      return;
    }
    if (!opened) {
      FailCreating(name, record.partition, nullptr, std::move(opened).error(), creation);
      return;
    }
    const std::shared_ptr<Partition> partition = *std::move(opened);
    if (record.first_members.size() > 1) {
      // No other member has a reason to lead.
      partition->FindLeader(creation == Creation::kNew ? Partition::Hurry::kAsCreator
                                                       : Partition::Hurry::kNow);
    }
    CreateInside(std::move(name), record, partition, creation);
  });
}

Status Repositories::BootstrapFirst(const CatalogRecord& record) {
  constexpr ReplicaId kOnlyReplica{1};  // Of groups without members in their record.
  std::vector<ReplicaId> members = record.first_members;
  if (members.empty()) {
    members = {kOnlyReplica};
  }
  const std::optional<NodeIdentity>& node = records_.identity();
  const auto self = std::ranges::find_if(
      members, [&node](ReplicaId member) { return !node || NodeOf(member) == node->node; });
  if (self == members.end()) {
    return internal::NoReplicaHere();
  }
  if (HasReplica(record.partition)) {
    return Ok();  // Perhaps a copy has replaced the first one.
  }
  Status written =
      Partition::Bootstrap(record.partition, *self, members, *stores_->logs, env_.random);
  // The others have finished the creation, and have removed this replica since.
  const bool removed = !written && written.error().code() == Code::kNotFound && members.size() > 1;
  return removed ? internal::NoReplicaHere() : std::move(written);
}

void Repositories::CreateInside(std::string name, const CatalogRecord& record,
                                std::shared_ptr<Partition> partition, Creation creation) {
  const Result<bool> inside = IsInside(*partition);
  if (inside && *inside) {
    FinishCreating(name, std::move(partition));
    return;
  }
  const auto stage = [&](txn::Transaction& transaction) {
    return inside ? StageCreation(name, record, options_, transaction) : inside.error();
  };
  txn::StartTransaction(
      partition->transactions(), txn::OneAttempt(txn::Isolation::kSerializable), stage, nullptr,
      [this, name, partition, creation](Result<txn::CommitOutcome> outcome) mutable {
        // Another member may have finished the same creation.
        const bool conflict = !outcome && outcome.error().code() == Code::kConflict;
        if (!outcome && !conflict) {
          FailCreating(name, partition->id(), partition, std::move(outcome).error(), creation);
          return;
        }
        AwaitApply(std::move(name), std::move(partition), creation);
      });
}

// Usable means that a transaction begun now sees the repository. In a group with others the entry may arrive only with a copy,
// which cannot replace the replica of a busy slot. So there the callers wait, and the slot does not.
void Repositories::AwaitApply(std::string name, std::shared_ptr<Partition> partition,
                              Creation creation) {
  if (partition->has_others()) {
    {
      const MutexLock lock(mutex_);
      // The creator comes first. To it, kUnavailable would promise that nothing was done.
      Code failure = creation == Creation::kNew ? Code::kOutcomeUnknown : Code::kUnavailable;
      for (FindDone& done : slots_.at(partition->id()).finds) {
        done = AnswerWhenCreated(std::move(done), std::exchange(failure, Code::kUnavailable),
                                 env_.core);
      }
    }
    FinishCreating(name, std::move(partition));
    return;
  }
  txn::TransactionManager& transactions = partition->transactions();
  transactions.ReadSnapshot([this, name = std::move(name), partition = std::move(partition),
                             creation](Result<txn::Snapshot> snapshot) mutable {
    if (!snapshot) {
      FailCreating(name, partition->id(), partition, std::move(snapshot).error(), creation);
      return;
    }
    FinishCreating(name, std::move(partition));
  });
}

// The creator need not wait until the record says "ready": after a crash the next start finds a
// finished repository behind a record that says "creating", and corrects it.
void Repositories::FinishCreating(const std::string& name, std::shared_ptr<Partition> partition) {
  env_.logger.Info("repository created",
                   {{"repository", name},
                    {"partition", partition->id().value},
                    {"lsn", partition->transactions().status().applied.value}});
  const PartitionId id = partition->id();
  const bool is_fork = catalog_.IsUnfinishedFork(name);
  Settle(id, std::make_shared<OpenRepository>(name, std::move(partition)),
         /*marking_ready=*/!is_fork);
  if (is_fork) {
    return;
  }
  catalog_.SetState(id, CatalogRecord::State::kReady,
                    [this, id](const Status& marked) { MarkedReady(id, marked); });
}

void Repositories::MarkedReady(PartitionId id, const Status& marked) {
  if (!marked) {
    env_.logger.Warn("repository not marked as ready",
                     {{"repository", catalog_.FindName(id).value_or("")},
                      {"reason", marked.error().ToString()}});
  }
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  if (found == slots_.end() || !found->second.marking_ready) {
    return;  // Stop() did not wait for it.
  }
  found->second.marking_ready = false;
  Release(found->second, Result<Handle>(found->second.open));
}

// A new one is undone. One that an earlier run began may be finished, and hold what was pushed
// since, behind a record that never came to say so: it is left as it is, for the next who asks.
void Repositories::FailCreating(const std::string& name, PartitionId id,
                                std::shared_ptr<Partition> partition, Error why,
                                Creation creation) {
  env_.logger.Warn("repository not created", {{"repository", name}, {"reason", why.ToString()}});
  // In a group with others somebody may have finished it, and taken pushes.
  const std::optional<CatalogRecord> record = catalog_.Find(id);
  const bool alone = record && record->first_members.size() < 2;
  if (creation == Creation::kNew && alone) {
    StartDeleting(id, std::move(partition),
                  [this, name, id, why = std::move(why)](const Status& undone) mutable {
                    if (!undone) {
                      env_.logger.Fail(
                          "unfinished repository left behind",
                          {{"repository", name}, {"reason", undone.error().ToString()}});
                    }
                    Settle(id, std::move(why));
                  });
  } else if (partition == nullptr) {
    Settle(id, std::move(why));
  } else {
    partition->Stop(
        [this, id, partition, why = std::move(why)]() mutable { Settle(id, std::move(why)); });
  }
}

void Repositories::Delete(const std::string& name, Callback<Status> done) {
  MutexLock lock(mutex_);
  const std::optional<CatalogRecord> record = catalog_.Find(name);
  const auto adding = adding_.find(name);
  if (record) {
    lock.Unlock();
    Delete(record->partition, std::move(done));
  } else if (stopping_ || adding == adding_.end()) {
    Answer(std::move(done), stopping_ ? Stopping() : NoSuch(name));
  } else if (Slot& slot = slots_.at(adding->second); slot.retries.size() < options_.waiters_max) {
    slot.retries.emplace_back(
        [this, name, done = std::move(done)]() mutable { Delete(name, std::move(done)); });
  } else {
    Answer(std::move(done), Error(Code::kResourceExhausted, "too many wait for " + name));
  }
}

void Repositories::Delete(PartitionId id, Callback<Status> done) {
  const MutexLock lock(mutex_);
  const std::optional<std::string> name = catalog_.FindName(id);
  if (stopping_ || !name) {
    Answer(std::move(done), stopping_ ? Stopping() : internal::WasDeleted());
    return;
  }
  std::shared_ptr<Partition> partition;
  if (const auto found = slots_.find(id); found != slots_.end()) {
    Slot& slot = found->second;
    if (slot.doing == Doing::kDeleting) {
      Answer(std::move(done), NoSuch(*name));
      return;
    }
    if (IsBusy(slot)) {
      if (slot.retries.size() >= options_.waiters_max) {
        Answer(std::move(done), Error(Code::kResourceExhausted, "too many wait for " + *name));
        return;
      }
      slot.retries.emplace_back(
          [this, id, done = std::move(done)]() mutable { Delete(id, std::move(done)); });
      return;
    }
    slot.doing = Doing::kDeleting;
    if (slot.open != nullptr) {
      partition = slot.open->partition_handle();
    }
  } else {
    slots_.emplace(id, Slot{.doing = Doing::kDeleting});
  }
  StartDeleting(id, std::move(partition),
                [this, id, name = *name, done = std::move(done)](Status status) mutable {
                  Deleted(id, name, std::move(done), std::move(status));
                });
}

void Repositories::StartDeleting(PartitionId id, std::shared_ptr<Partition> partition,
                                 Callback<Status> done) {
  const std::optional<CatalogRecord> record = catalog_.Find(id);
  if (!record) {
    Answer(std::move(done), internal::WasDeleted());  // By another node.
    return;
  }
  if (record->state == CatalogRecord::State::kDeleting) {
    FinishDeleting(id, std::move(partition), std::move(done));
    return;
  }
  catalog_.SetState(
      id, CatalogRecord::State::kDeleting,
      [this, id, partition = std::move(partition), done = std::move(done)](Status marked) mutable {
        if (!marked) {
          std::move(done)(std::move(marked));
          return;
        }
        QUORATE_FAULT("cluster.delete_after_mark");
        FinishDeleting(id, std::move(partition), std::move(done));
      });
}

void Repositories::FinishDeleting(PartitionId id, std::shared_ptr<Partition> partition,
                                  Callback<Status> done) {
  options_.on_leaving(id);
  auto destroy = [this, id, done = std::move(done)]() mutable {
    Status destroyed = DestroyData(records_.StoredAs(id));
    if (!destroyed) {
      std::move(done)(std::move(destroyed));
      return;
    }
    catalog_.Remove(id, std::move(done));
  };
  if (partition == nullptr) {
    openings_.Post(std::move(destroy));
    return;
  }
  Partition& stopping = *partition;
  stopping.Stop([this, partition = std::move(partition), destroy = std::move(destroy)]() mutable {
    openings_.Post(
        [partition = std::move(partition), destroy = std::move(destroy)]() mutable { destroy(); });
  });
}

// Blocks. Idempotent.
Status Repositories::DestroyData(StorageId storage_id) {
  QUORATE_TRY(DestroyRecords(storage_id));
  QUORATE_FAULT("cluster.delete_after_destroy");
  return data_.RemovePartition(storage_id);
}

// Its successor may lack an LFS file that only this one has. SetAsideReplicas finds that out, and removes the folder.
Status Repositories::DestroyRemovedReplica(StorageId storage_id) {
  const Result<std::vector<std::string>> lfs =
      env_.files.List(data_.partition(storage_id) + "/lfs");
  if (!lfs && lfs.error().code() == Code::kNotFound) {
    return DestroyData(storage_id);
  }
  QUORATE_TRY(records_.SaveSetAside(storage_id));
  return DestroyRecords(storage_id);
}

bool Repositories::IsHandingOver(PartitionId partition) const {
  return std::ranges::count(records_.SetAside(), records_.StoredAs(partition)) > 0;
}

Status Repositories::DestroyRecords(StorageId storage_id) {
  unsynced_.Take(storage_id);
  if (const PartitionId id = PartitionOf(storage_id); records_.StoredAs(id) == storage_id) {
    QUORATE_TRY(records_.SaveSize(id, 0));
  } else {
    options_
        .on_replaced();  // A store from before the switch would take the only folder for a leftover.
  }
  QUORATE_TRY(records_.SaveFence(storage_id, std::nullopt));
  Status destroyed = stores_->logs->Destroy(storage_id);
  if (!destroyed && destroyed.error().code() != Code::kNotFound) {  // It was never bootstrapped.
    return destroyed;
  }
  kv::WriteBatch state;
  txn::EraseState(storage_id, state);
  InventoryRecord::Erase(storage_id, state);
  return stores_->store->Write(std::move(state), {});
}

void Repositories::Drop(PartitionId partition, std::optional<ReplicaId> only) {
  const MutexLock lock(mutex_);
  if (stopping_) {
    return;  // The next start does it.
  }
  const auto destroy_data = [this, partition, only] {
    const StorageId storage_id = records_.StoredAs(partition);
    const Result<log::Member> stored = stores_->logs->FindMember(storage_id);
    if (only && (!stored || stored->identity.replica != *only)) {
      return;  // Another replica has taken its place meanwhile.
    }
    if (const Status destroyed = only ? DestroyRemovedReplica(storage_id) : DestroyData(storage_id);
        !destroyed) {
      env_.logger.Warn("data of a deleted repository left behind",
                       {{"partition", partition.value}, {"reason", destroyed.error().ToString()}});
    }
  };
  dropping_.insert(partition);
  options_.on_leaving(partition);
  const auto destroy = [this, partition, destroy_data] {
    destroy_data();
    const MutexLock again(mutex_);
    dropping_.erase(partition);
  };
  const auto found = slots_.find(partition);
  if (found == slots_.end()) {
    openings_.Post(destroy);
  } else if (IsBusy(found->second)) {
    found->second.retries.emplace_back([this, partition, only] { Drop(partition, only); });
  } else if (found->second.open == nullptr) {  // Fenced.
    if (!catalog_.FindName(partition)) {
      Release(found->second, internal::WasDeleted());
      slots_.erase(found);
    }
    openings_.Post(destroy);
  } else {
    StartClosing(partition, found->second, destroy);
  }
}

bool Repositories::IsBeingDropped(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return dropping_.contains(partition);
}

// The slot may serve already, because this node opened its replica before the repository was in it.
void Repositories::Finish(PartitionId id) {
  const auto named = catalog_.FindNamed(id);
  if (!named || named->second.state != CatalogRecord::State::kCreating ||
      named->second.is_unfinished_fork()) {
    return;
  }
  const std::shared_ptr<Repository> open = FindOpen(named->first);
  if (open == nullptr || open->partition() != id) {
    return;
  }

  auto mark = [this, id] {
    catalog_.SetState(id, CatalogRecord::State::kReady, [](const Status&) {});
  };
  const txn::TransactionManager::ManagerStatus status = open->transactions().status();
  const Result<txn::Snapshot> snapshot = open->transactions().LocalSnapshot();
  if (!status.leading || !snapshot) {
    return;
  }
  const auto inside = snapshot->FindRepository(kFirstRepository);
  if (inside && inside->has_value()) {
    mark();
    return;
  }
  txn::StartTransaction(
      open->transactions(), txn::OneAttempt(txn::Isolation::kSerializable),
      std::bind_front(StageCreation, named->first, named->second, std::cref(options_)), nullptr,
      [open, mark](const Result<txn::CommitOutcome>& outcome) {
        if (outcome) {
          mark();
        }
      });
}

void Repositories::Deleted(PartitionId id, const std::string& name, Callback<Status> done,
                           Status status) {
  if (status) {
    env_.logger.Info("repository deleted", {{"repository", name}});
  } else {
    env_.logger.Fail("repository not deleted",
                     {{"repository", name}, {"reason", status.error().ToString()}});
  }
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  QUORATE_CHECK(found != slots_.end());
  Slot& slot = found->second;
  const bool runs = slot.open != nullptr && !slot.open->closing().stop_requested();
  Answer(std::move(done), std::move(status));
  Handle open = slot.open;
  if (runs) {  // This node has not marked it. If another has, Drop() follows.
    slot.doing = Doing::kServing;
    Release(slot, open);
    return;
  }
  Release(slot, NoSuch(name));
  slots_.erase(found);
}

void Repositories::Recover() {
  TaskGroup finishing;
  for (const auto& [name, record] : catalog_.List()) {
    if (record.state == CatalogRecord::State::kReady) {
      continue;
    }
    env_.logger.Info(
        "finishing what was cut off",
        {{"repository", name},
         {"partition", record.partition.value},
         {"was", record.state == CatalogRecord::State::kCreating ? "creating" : "deleting"}});
    if (record.state == CatalogRecord::State::kCreating && !record.is_unfinished_fork()) {
      Find(name, [ticket = finishing.Enter()](const auto&) mutable { ticket.reset(); });
    } else {
      Delete(record.partition,
             [ticket = finishing.Enter()](const Status&) mutable { ticket.reset(); });
    }
  }
  finishing.Wait();
}

}  // namespace quorate::cluster
