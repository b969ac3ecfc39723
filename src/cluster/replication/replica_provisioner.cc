#include "cluster/replication/replica_provisioner.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/injected_bug.h"
#include "cluster/common/may_have_replica.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/family_folders.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/replication/replica_shrinker.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/rpc/calls.h"
#include "consensus/conf_state.h"
#include "consensus/message.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

constexpr int kOpeningsMax = 2;
constexpr int kCopiesMax = 2;
constexpr std::chrono::seconds kPauseAfterDamage(10);
constexpr std::chrono::minutes kRelativesFollowWithin(1);
constexpr std::size_t kPieceBytes = 1 << 20;
constexpr std::size_t kRelativesUsedMax = 8;

// A person may need what is set aside.
void FlushForSettingAside(const PartitionRegistry& registry, PartitionId partition) {
  if (const std::shared_ptr<Partition> open = registry.Find(partition); open != nullptr) {
    static_cast<void>(open->FlushObjects());
  }
}

}  // namespace

ReplicaProvisioner::ReplicaProvisioner(Deps deps)
    : deps_(std::move(deps)),
      openings_(deps_.env.storage, deps_.env.clock, deps_.env.metrics, "storage/replicas",
                kOpeningsMax),
      copies_(deps_.env.remote, deps_.env.clock, deps_.env.metrics, "remote/copies", kCopiesMax) {
}

// One piece of work for each partition. Messages that ask for more of it are repeated anyway.
void ReplicaProvisioner::Start(PartitionId partition, Request request, Work work) {
  {
    const MutexLock lock(mutex_);
    if (stopping_) {
      return;
    }
    if (const auto [busy, is_new] = busy_.try_emplace(partition, request); !is_new) {
      busy->second.by = request.by;
      return;
    }
  }
  openings_.Post([this, partition, work = std::move(work)] {
    std::function<void()> copy = stopping_ ? nullptr : work();
    if (copy == nullptr || !deps_.lagging.MayCopy(partition) || IsPaused(partition)) {
      End(partition);
      return;
    }
    copies_.Post([this, partition, copy = std::move(copy)] {
      if (!stopping_) {
        copy();
      }
      End(partition);
    });
  });
}

void ReplicaProvisioner::End(PartitionId partition) {
  const MutexLock lock(mutex_);
  busy_.erase(partition);
  transfers_.erase(partition);
  ended_.NotifyAll();
}

void ReplicaProvisioner::Wanted(raft::Message message) {
  const PartitionId partition = message.partition;
  const NodeId sender = NodeOf(message.from);
  Start(partition, {.by = sender}, [this, message = std::move(message)] { return Open(message); });
}

std::function<void()> ReplicaProvisioner::Open(const raft::Message& message) {
  const PartitionId partition = message.partition;
  const ReplicaId replica = message.to;
  const ReplicaId from = message.from;
  if (!deps_.repositories.HasReplica(partition)) {
    HoldIfVoteRequest(message);  // First, because another thread may be in Bootstrap().
  }
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  // This node's copy of the catalog may be behind; or the repository was deleted, and the sender
  // does not know it yet.
  if (!record || record->state == CatalogRecord::State::kDeleting) {
    return nullptr;
  }
  const log::LogStore& logs = *deps_.stores->logs;
  const StorageId storage_id = deps_.records.StoredAs(partition);
  const Result<log::Member> stored = logs.FindMember(storage_id);
  if (stored && stored->identity.replica == replica) {
    // A group that sleeps wakes with the first vote that is asked for.
    deps_.repositories.Open(partition, [this, message](const auto&) {
      if (const std::shared_ptr<Partition> open = deps_.registry.Find(message.partition)) {
        open->Step(message);
      }
    });
    return nullptr;
  }
  const auto removed = logs.FindTombstone(storage_id);
  if (!stored && removed && *removed && **removed == replica) {
    // It may not come back, because it has forgotten its votes.
    SendAboutReplica(deps_.links, NodeOf(from), internal::kReplicaIsGone, partition, replica);
    return nullptr;
  }
  if ((!stored && stored.error().code() != Code::kNotFound) || !removed ||
      (stored && stored->identity.replica > replica) || (*removed && **removed >= replica)) {
    return nullptr;  // Unreadable, or the message is for a replica that was removed.
  }
  if (!stored && !*removed && std::ranges::count(record->first_members, replica) > 0) {
    Bootstrap(*record, [this, partition](const Status& bootstrapped) {
      if (!bootstrapped) {
        deps_.env.logger.Warn("replica not created", {{"partition", partition.value},
                                                      {"reason", bootstrapped.error().ToString()}});
      }
    });
    return nullptr;
  }
  if (!deps_.lagging.MayCopy(partition)) {
    SendAboutReplica(deps_.links, NodeOf(from), internal::kNoRoomForReplica, partition, replica);
  }
  return [this, partition, replica, from] {
    if (TakeTurnOfFamily(partition, NodeOf(from))) {
      CopyAndInstall(partition, replica, NodeOf(from), Old::kSound);
    }
  };
}

// A group may need its damaged replica for a majority, so that one does not wait for moves.
bool ReplicaProvisioner::CopiesRelativeOf(PartitionId partition, bool is_urgent) const {
  const PartitionId family = deps_.catalog.FindFirstOrigin(partition);
  for (const auto& [other, transfer] : transfers_) {
    // A copy whose source is lost may wait for minutes.
    if (other != partition && (!is_urgent || busy_.at(other).urgent) &&
        deps_.catalog.FindFirstOrigin(other) == family && deps_.links.Reaches(transfer.from)) {
      return true;
    }
  }
  return false;
}

bool ReplicaProvisioner::AwaitsTurn(PartitionId partition) const {
  const MutexLock lock(mutex_);
  return CopiesRelativeOf(partition, /*is_urgent=*/true);
}

// Two new or damaged replicas of a family would each get the files that they could share. The leader's next message, or
// ReplicaRepair, asks again.
bool ReplicaProvisioner::TakeTurnOfFamily(PartitionId partition, NodeId from) {
  const MutexLock lock(mutex_);
  if (CopiesRelativeOf(partition, busy_.at(partition).urgent)) {
    return false;
  }
  transfers_.insert_or_assign(partition, TransferDescription{.partition = partition, .from = from});
  return true;
}

void ReplicaProvisioner::ExpectRelativesOf(PartitionId partition) {
  const bool has_relatives = !deps_.catalog.ListFamily(partition, 1).empty();
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  const MutexLock lock(mutex_);
  std::erase_if(expected_until_, [now](const auto& one) { return one.second <= now; });
  if (has_relatives) {
    expected_until_.insert_or_assign(partition, now + kRelativesFollowWithin);
  }
}

bool ReplicaProvisioner::ExpectsRelativesOf(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto until = expected_until_.find(partition);
  return until != expected_until_.end() && until->second > deps_.env.clock.Monotonic();
}

// A former replica that was set aside stays until this copy serves, and the disk may have no space for both.
std::vector<std::string> ReplicaProvisioner::ListFoldersToLink(PartitionId partition) const {
  // A fork that still waits for its own copy has no packs.
  const auto has_packs = [this](const std::string& folder) {
    const auto packs = deps_.env.files.List(folder + "/objects/pack");
    return packs && !packs->empty();
  };
  std::vector<std::string> folders =
      FindFamilyFolders(partition, deps_.catalog, deps_.records, deps_.data,
                        {.count = kRelativesUsedMax, .is_useful = has_packs});
  const StorageId in_use = deps_.records.StoredAs(partition);
  for (StorageId former = FirstStorageId(partition); former < in_use;
       former = NextStorageId(former)) {
    if (std::string folder = deps_.data.partition(former); deps_.env.files.Exists(folder)) {
      folders.push_back(std::move(folder));
    }
  }
  return folders;
}

void ReplicaProvisioner::HoldIfVoteRequest(const raft::Message& message) {
  constexpr std::size_t kHeldMax = 1000;
  if (!consensus::IsVoteRequest(message.bytes)) {
    return;
  }
  const MutexLock lock(mutex_);
  if (held_.size() == kHeldMax) {
    held_.pop_front();
  }
  held_.push_back(message);
}

void ReplicaProvisioner::DeliverHeld(PartitionId partition) {
  const auto is_meant = [partition](const raft::Message& held) {
    return held.partition == partition;
  };
  std::vector<raft::Message> messages;
  {
    const MutexLock lock(mutex_);
    std::ranges::copy_if(held_, std::back_inserter(messages), is_meant);
    std::erase_if(held_, is_meant);
  }
  if (const std::shared_ptr<Partition> open = deps_.registry.Find(partition)) {
    for (raft::Message& message : messages) {
      open->Step(std::move(message));
    }
  }
}

void ReplicaProvisioner::Bootstrap(const CatalogRecord& record, Callback<Status> done) {
  const auto self = std::ranges::find_if(record.first_members, [this](ReplicaId member) {
    return NodeOf(member) == deps_.records.identity()->node;
  });
  if (self == record.first_members.end()) {
    std::move(done)(Error(Code::kInvalidArgument, "this node is not a member of the group"));
    return;
  }
  Status written = Partition::Bootstrap(record.partition, *self, record.first_members,
                                        *deps_.stores->logs, deps_.env.random);
  if (!written) {
    std::move(done)(std::move(written));
    return;
  }
  deps_.repositories.Open(record.partition,
                          [this, partition = record.partition, done = std::move(done)](
                              const Result<std::shared_ptr<Repository>>& opened) mutable {
                            if (opened) {
                              DeliverHeld(partition);
                            }
                            std::move(done)(opened ? Ok() : Status(opened.error()));
                          });
}

void ReplicaProvisioner::Behind(PartitionId partition, ReplicaId leader) {
  deps_.lagging.NoteOffer(partition);
  Start(partition, {.by = NodeOf(leader), .urgent = true},
        [this, partition, leader]() -> std::function<void()> {
          const StorageId storage_id = deps_.records.StoredAs(partition);
          const Result<log::Member> stored = deps_.stores->logs->FindMember(storage_id);
          if (!stored) {
            return nullptr;
          }
          return [this, partition, replica = stored->identity.replica, leader] {
            CopyAndInstall(partition, replica, NodeOf(leader), Old::kSound);
          };
        });
}

void ReplicaProvisioner::Damaged(PartitionId partition, ReplicaId source,
                                 OldReplica if_log_is_intact) {
  Start(partition, {.by = NodeOf(source), .urgent = true},
        [this, partition, source, if_log_is_intact]() -> std::function<void()> {
          const StorageId storage_id = deps_.records.StoredAs(partition);
          const Result<log::Member> stored = deps_.stores->logs->FindMember(storage_id);
          if (!stored) {
            return nullptr;
          }
          return [this, partition, storage_id, replica = stored->identity.replica, source,
                  if_log_is_intact] {
            if (!TakeTurnOfFamily(partition, NodeOf(source))) {
              return;
            }
            const Old old = HasIntactLog(storage_id) ? if_log_is_intact : Old::kLost;
            // If its entries will be dropped, it must acknowledge none after the source was asked.
            const Error why(Code::kCorruption, "the replica is damaged, and is being replaced");
            if (old == Old::kForeign) {
              FlushForSettingAside(deps_.registry, partition);
            }
            if (old == Old::kDamaged || deps_.repositories.KeepClosed(partition, why)) {
              CopyAndInstall(partition, replica, NodeOf(source), old);
            }
          };
        });
}

bool ReplicaProvisioner::HasIntactLog(StorageId storage_id) const {
  const Result<txn::Snapshot> state = txn::Snapshot::Take(storage_id, *deps_.stores->store);
  const Result<log::StoredLog> stored = deps_.stores->logs->Load(storage_id);
  return state && stored &&
         deps_.stores->logs->CheckContinues(storage_id, *stored, state->position());
}

bool ReplicaProvisioner::IsBusy(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto pause = paused_until_.find(partition);
  return busy_.contains(partition) ||
         (pause != paused_until_.end() && pause->second > deps_.env.clock.Monotonic());
}

// Both stores are closed. The packs are checked on the way.
Status ReplicaProvisioner::CarryPacks(StorageId before, StorageId storage_id,
                                      const std::vector<objects::NamedPack>& packs) {
  const std::optional<CatalogRecord> record = deps_.catalog.Find(PartitionOf(storage_id));
  if (!record) {
    return internal::WasDeleted();
  }
  const NodeEnv& env = deps_.env;
  const auto open = [&](StorageId which) {
    return objects::ObjectStore::Open(deps_.data.partition(which), record->format, env.files,
                                      env.children, env.random, {});
  };
  const std::unique_ptr<objects::ObjectStore> from = QUORATE_TRY(open(before));
  const std::unique_ptr<objects::ObjectStore> to = QUORATE_TRY(open(storage_id));
  for (const objects::NamedPack& pack : packs) {
    QUORATE_TRY(to->CopySidePack(pack, [&](objects::PackPart part, std::uint64_t offset) {
      return from->ReadSidePack(pack.digest, part, offset, kPieceBytes);
    }));
  }
  return Ok();
}

// Data under the partition's own id means that nothing was there before.
StorageId ReplicaProvisioner::StorageIdForCopy(PartitionId partition) const {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  const auto removed = deps_.stores->logs->FindTombstone(storage_id);
  const bool used = MayHaveReplica(*deps_.stores->logs, storage_id) || !removed || *removed;
  return used ? deps_.records.StorageIdOfNextCopy(partition) : storage_id;
}

void ReplicaProvisioner::CopyAndInstall(PartitionId partition, ReplicaId replica, NodeId from,
                                        Old old) {
  const StorageId storage_id = StorageIdForCopy(partition);
  deps_.env.logger.Info("copying a partition",
                        {{"partition", partition.value}, {"from", from.value}});
  const std::chrono::nanoseconds begun = deps_.env.clock.Monotonic();
  const Result<CopiedState> copied = CopyIntact(partition, storage_id, replica, from, old);
  if (!copied) {
    deps_.env.logger.Warn("partition not copied", {{"partition", partition.value},
                                                   {"from", from.value},
                                                   {"reason", copied.error().ToString()}});
    static_cast<void>(deps_.repositories.DestroyData(storage_id));  // The next start does it, too.
    if (old == Old::kForeign) {
      Reopen(partition);
    }
    return;
  }
  const std::optional<std::string> name = deps_.catalog.FindName(partition);
  if (old != Old::kSound) {
    FlushForSettingAside(deps_.registry, partition);
  }
  env::Future<Status> replaced;
  if (name) {
    deps_.repositories.Replace(
        partition,
        [&]() -> Status {
          const std::uint64_t hash = QUORATE_TRY(
              QUORATE_TRY(txn::Snapshot::Take(storage_id, *deps_.stores->store)).HistoryHash());
          const StorageId before = deps_.records.StoredAs(partition);
          Lsn old_applied;
          if (old == Old::kForeign) {
            old_applied = QUORATE_TRY(txn::Snapshot::Take(before, *deps_.stores->store)).lsn();
          }
          return Replace({.partition = partition,
                          .storage_id = storage_id,
                          .replica = replica,
                          .state = *copied,
                          .old = old,
                          .history_hash = hash,
                          .old_applied = old_applied,
                          .carry_packs = std::bind_front(&ReplicaProvisioner::CarryPacks, this,
                                                         before, storage_id)});
        },
        replaced.NewCallback());
  }
  const Status installed =
      name ? replaced.get() : Error(Code::kNotFound, "the repository was deleted");
  const auto took = deps_.env.clock.Monotonic() - begun;
  if (installed) {
    deps_.lagging.NoteCopied(partition);
    ExpectRelativesOf(partition);
    if (old != Old::kSound) {
      deps_.events.Add("replaced its damaged replica of " + *name + " by a copy");
    }
    deps_.env.logger.Info(
        "partition copied",
        {{"partition", partition.value},
         {"lsn", copied->position.lsn.value},
         {"object_bytes", copied->object_bytes},
         {"milliseconds", static_cast<std::uint64_t>(took / std::chrono::milliseconds(1))}});
    deps_.repositories.Wake(partition);
  } else {
    deps_.env.logger.Warn("copy not used", {{"partition", partition.value},
                                            {"reason", installed.error().ToString()}});
    if (old != Old::kSound) {
      Pause(partition);
    }
    static_cast<void>(deps_.repositories.DestroyData(storage_id));
  }
}

// The leader may need the answers of a foreign replica to stay in office, and only a leader can replace it.
void ReplicaProvisioner::Reopen(PartitionId partition) {
  static_cast<void>(env::Await<Status>(
      [&](auto done) { deps_.repositories.Replace(partition, Ok, std::move(done)); }));
  deps_.repositories.Wake(partition);
}

// If the files of `from` are damaged, any node will do whose replica knows of `replica`: its state is a committed one.
Result<CopiedState> ReplicaProvisioner::CopyIntact(PartitionId partition, StorageId storage_id,
                                                   ReplicaId replica, NodeId from, Old old) {
  Result<CopiedState> copied = Copy(partition, storage_id, from, old);
  if (copied || copied.error().code() != Code::kCorruption) {
    return copied;
  }
  if (old == Old::kForeign) {  // It keeps no entry, so a source that lags would lose some.
    Pause(partition);
    return copied;
  }
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    // No record refers to the storage id of an unfinished copy, so its data can go.
    if (!peer.alive || peer.node == from || !deps_.repositories.DestroyData(storage_id)) {
      continue;
    }
    Result<CopiedState> other = Copy(partition, storage_id, peer.node, old);
    const auto members = consensus::ConfState::Decode(other ? other->conf_state : "");
    if (other && members && members->Contains(replica)) {
      return other;
    }
  }
  Pause(partition);
  return copied;
}

void ReplicaProvisioner::Pause(PartitionId partition) {
  const MutexLock lock(mutex_);
  paused_until_.insert_or_assign(partition, deps_.env.clock.Monotonic() + kPauseAfterDamage);
}

bool ReplicaProvisioner::IsPaused(PartitionId partition) {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  const MutexLock lock(mutex_);
  std::erase_if(paused_until_, [now](const auto& pause) { return pause.second <= now; });
  return paused_until_.contains(partition);
}

Result<CopiedState> ReplicaProvisioner::Copy(PartitionId partition, StorageId storage_id,
                                             NodeId from, Old old) {
  {
    const MutexLock lock(mutex_);
    transfers_.insert_or_assign(partition,
                                TransferDescription{.partition = partition, .from = from});
  }
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  if (!record) {
    return Error(Code::kNotFound, "the repository was deleted");
  }
  // What is open has all objects that its log named.
  std::shared_ptr<Partition> open = deps_.registry.Find(partition);
  if (open != nullptr && (old != Old::kSound || open->transactions().status().fenced)) {
    open = nullptr;
  }
  Result<CopiedState> copied = CopyState(
      {.partition = partition,
       .storage_id = storage_id,
       .from = from,
       .format = record->format,
       .old = std::move(open),
       .relatives = ListFoldersToLink(partition),
       .complete = old == Old::kLost,
       .cancelled = [this, partition,
                     from] { return IsCancelled(partition) || HasBetterSource(partition, from); },
       .on_progress =
           [this, partition](std::uint64_t done, std::uint64_t all) {
             const MutexLock lock(mutex_);
             TransferDescription& transfer = transfers_[partition];
             transfer.bytes_done = done;
             transfer.bytes = all;
           },
       .on_piece = [this, partition](std::size_t bytes) -> Status {
         KeepPace(partition, bytes);
         QUORATE_TRY(CheckSpace(partition));
         Status fits = deps_.guard.CheckInNeed(bytes);  // Indexes and records have no known size.
         if (!fits) {
           Pause(partition);
         }
         return fits;
       }},
      deps_.env, *deps_.stores, deps_.data, deps_.links);
  if (!copied && copied.error().code() == Code::kCorruption) {
    deps_.env.logger.Warn("damaged pack refused", {{"partition", partition.value},
                                                   {"from", from.value},
                                                   {"reason", copied.error().message()}});
    ReportDamage(deps_.links, from, partition);
  }
  if (copied && deps_.lagging.MustShrink(partition)) {
    const std::string replica = deps_.data.partition(deps_.records.StoredAs(partition));
    QUORATE_TRY(CheckCopyFreesSpace(deps_.env.files, replica, deps_.data.partition(storage_id)));
  }
  return copied;
}

// A copy waits for a source that may come back. But the next leader may need this replica to commit anything, or
// another one that waits in line.
bool ReplicaProvisioner::HasBetterSource(PartitionId partition, NodeId from) const {
  if (deps_.links.Reaches(from) || QUORATE_INJECTED(injected_bugs, wait_for_lost_source)) {
    return false;
  }
  const MutexLock lock(mutex_);
  return busy_.at(partition).by != from &&
         std::ranges::any_of(busy_, [](const auto& one) { return one.second.urgent; });
}

// The source of a deleted repository answers like one that may come back, and the copy would keep its turn meanwhile.
bool ReplicaProvisioner::IsCancelled(PartitionId partition) const {
  return stopping_ || deps_.catalog.IsDeleted(partition);
}

void ReplicaProvisioner::KeepPace(PartitionId partition, std::size_t bytes) {
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  env::Sleep(pace_.Add(bytes, now) - now, [&] { return IsCancelled(partition); });
}

Status ReplicaProvisioner::CheckSpace(PartitionId partition) {
  deps_.guard.Sample();
  const std::uint64_t spare = deps_.lagging.SpaceForCopy(partition);
  MutexLock lock(mutex_);
  const TransferDescription copy = transfers_[partition];
  lock.Unlock();
  if (copy.bytes - std::min(copy.bytes, copy.bytes_done) <= spare) {
    return Ok();
  }
  deps_.lagging.NoteTooLarge(partition, copy.bytes);
  deps_.events.Add("had no space for a copy of partition " + std::to_string(partition.value));
  return Error(Code::kResourceExhausted,
               "the disk has no space for " + std::to_string(copy.bytes) + " bytes");
}

Status ReplicaProvisioner::Replace(const ReplicaSwitch& change) {
  const StorageId before = deps_.records.StoredAs(change.partition);
  QUORATE_TRY(SwitchReplica(change, *deps_.stores->logs, deps_.records, deps_.env.random));
  if (before != change.storage_id && change.old == Old::kSound) {
    // Deleting is safe: the copy was checked, and has every entry that the old replica had committed or acknowledged.
    // The next start removes what is left over.
    QUORATE_CHECK(deps_.records.StoredAs(change.partition) == change.storage_id);
    static_cast<void>(deps_.repositories.DestroyData(before));
  }
  return Ok();
}

std::vector<TransferDescription> ReplicaProvisioner::Transfers() const {
  const MutexLock lock(mutex_);
  return transfers_ | std::views::values | std::ranges::to<std::vector>();
}

void ReplicaProvisioner::Stop() {
  stopping_ = true;
  const MutexLock lock(mutex_);
  while (!busy_.empty()) {
    ended_.Wait(mutex_);
  }
}

}  // namespace quorate::cluster
