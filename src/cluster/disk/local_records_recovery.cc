// The records of LocalRecords that a recovery leaves: its remaining steps, its plan, and the data that it did not choose.
#include <utility>

#include "base/bytes.h"
#include "cluster/disk/local_record_codec.h"
#include "cluster/disk/local_records.h"

namespace quorate::cluster {
namespace {

using kv::Family;

// The addresses follow the nodes.
std::string EncodeRecoveryRest(const RecoveryRest& rest) {
  std::string value(1, kLocalRecordVersion);
  AppendNodes(value, rest.abandoned);
  AppendAddresses(value, rest.addresses);
  return value;
}

}  // namespace

Result<RecoveryRest> DecodeRecoveryRest(std::string_view bytes) {
  if (bytes.empty() || bytes[0] != kLocalRecordVersion) {
    return DamagedLocalRecord("its recovery record cannot be read");
  }
  bytes.remove_prefix(1);
  std::optional<std::vector<NodeId>> abandoned = TakeNodes(bytes);
  if (!abandoned) {
    return DamagedLocalRecord("its recovery record is truncated");
  }
  RecoveryRest rest;
  rest.abandoned = *std::move(abandoned);
  rest.addresses = ReadAddresses(bytes);
  return rest;
}

Status LocalRecords::LoadUnchosen() {
  const auto it = ScanLocalRecords(store_, LocalKind::kUnchosen);
  for (; it->Valid(); it->Next()) {
    if (it->value().empty()) {
      return DamagedLocalRecord("the name of a replica that is set aside cannot be read");
    }
    // A stored record may have outlasted its data.
    if (const StorageId storage_id{ReadBigEndian64(it->key().substr(8 + 1))};
        set_aside_.contains(storage_id)) {
      unchosen_.emplace(storage_id, it->value().substr(1));
    }
  }
  return it->status();
}

Status LocalRecords::LoadPlanned() {
  const auto it = ScanLocalRecords(store_, LocalKind::kPlanned);
  for (; it->Valid(); it->Next()) {
    const std::string_view value = it->value();
    if (value.size() < 1 + 8 + 8 + 8) {
      return DamagedLocalRecord("the plan of its recovery cannot be read");
    }
    planned_.emplace(
        PartitionId{ReadBigEndian64(it->key().substr(8 + 1))},
        PlannedGroup{.identity = ReadBigEndian64(value.substr(1)),
                     .lsn = Lsn{ReadBigEndian64(value.substr(1 + 8))},
                     .hash = static_cast<std::uint32_t>(ReadBigEndian64(value.substr(1 + 8 + 8))),
                     .difference = std::string(value.substr(1 + 8 + 8 + 8))});
  }
  return it->status();
}

Status LocalRecords::ForgetRecovery() {
  QUORATE_TRY(
      WriteLocalRecord(store_, LocalKey(LocalKind::kRecovery), std::nullopt, {.sync = true}));
  recovery_.reset();
  return Ok();
}

void LocalRecords::PutRecovery(const NodeIdentity& identity, const RecoveryRest& rest,
                               kv::WriteBatch& batch) {
  batch.Put(Family::kState, LocalKey(LocalKind::kIdentity), EncodeNodeIdentity(identity));
  batch.Put(Family::kState, LocalKey(LocalKind::kRecovery), EncodeRecoveryRest(rest));
  batch.Delete(Family::kState, LocalKey(LocalKind::kHeard));
  batch.Delete(Family::kState, LocalKey(LocalKind::kBegin));
  batch.Delete(Family::kState, LocalKey(LocalKind::kRejoining));
  batch.DeleteRange(Family::kState, LocalKey(LocalKind::kPlanned, PartitionId{0}),
                    LocalKey(LocalKind::kPlanned, PartitionId{~std::uint64_t{0}}));
}

void LocalRecords::PutBack(PartitionId partition, StorageId storage_id, kv::WriteBatch& batch) {
  PutStorageId(partition, storage_id, batch);
  batch.Delete(Family::kState, LocalKey(LocalKind::kSetAside, storage_id));
}

void LocalRecords::PutUnchosen(StorageId storage_id, const std::string& name,
                               kv::WriteBatch& batch) {
  PutSetAside(storage_id, batch);
  batch.Put(Family::kState, LocalKey(LocalKind::kUnchosen, storage_id), kLocalRecordVersion + name);
}

std::map<StorageId, std::string> LocalRecords::Unchosen() const {
  const MutexLock lock(mutex_);
  return unchosen_;
}

std::optional<std::string> LocalRecords::FindUnchosen(StorageId storage_id) const {
  const MutexLock lock(mutex_);
  const auto found = unchosen_.find(storage_id);
  return found == unchosen_.end() ? std::nullopt : std::optional(found->second);
}

Status LocalRecords::SaveUnchosen(StorageId storage_id) {
  const PartitionId partition = PartitionOf(storage_id);
  const bool is_in_use = StoredAs(partition) == storage_id;
  kv::WriteBatch batch;
  PutUnchosen(storage_id, "", batch);
  if (is_in_use) {
    PutStorageId(partition, NextStorageId(storage_id), batch);
  }
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  set_aside_.insert(storage_id);
  unchosen_.emplace(storage_id, "");
  if (is_in_use) {
    storage_ids_.insert_or_assign(partition, NextStorageId(storage_id));
  }
  return Ok();
}

void LocalRecords::PutPlanned(PartitionId partition, const PlannedGroup& group,
                              kv::WriteBatch& batch) {
  const std::string value = EncodeNumbers({group.identity, group.lsn.value, group.hash});
  batch.Put(Family::kState, LocalKey(LocalKind::kPlanned, partition), value + group.difference);
}

std::map<PartitionId, PlannedGroup> LocalRecords::planned() const {
  const MutexLock lock(mutex_);
  return planned_;
}

Status LocalRecords::SavePlanned(PartitionId partition, const std::optional<PlannedGroup>& group) {
  kv::WriteBatch batch;
  if (group) {
    PutPlanned(partition, *group, batch);
  } else {
    batch.Delete(Family::kState, LocalKey(LocalKind::kPlanned, partition));
  }
  QUORATE_TRY(store_.Write(std::move(batch), {}));
  const MutexLock lock(mutex_);
  if (group) {
    planned_.insert_or_assign(partition, *group);
  } else {
    planned_.erase(partition);
  }
  return Ok();
}

void LocalRecords::PutFirstStart(PartitionId next_partition, kv::WriteBatch& batch) {
  batch.Put(Family::kState, LocalKey(LocalKind::kFirstStart),
            EncodeNumbers({next_partition.value}));
}

Result<std::optional<PartitionId>> LocalRecords::ReadFirstStart() const {
  const auto value = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kFirstStart)));
  if (value && value->size() != 1 + 8) {
    return DamagedLocalRecord("the record of its first start after a recovery cannot be read");
  }
  return value ? std::optional(PartitionId{ReadBigEndian64(value->substr(1))}) : std::nullopt;
}

Status LocalRecords::ForgetFirstStart() {
  return WriteLocalRecord(store_, LocalKey(LocalKind::kFirstStart), std::nullopt, {.sync = true});
}

}  // namespace quorate::cluster
