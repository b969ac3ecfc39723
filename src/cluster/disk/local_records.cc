#include "cluster/disk/local_records.h"

#include <utility>

#include "base/bytes.h"
#include "cluster/disk/local_record_codec.h"

namespace quorate::cluster {
namespace {

using kv::Family;

constexpr std::size_t kClusterBytes = 16;
constexpr std::size_t kHeardBytes = 8 + 8 + 8;  // The size of the record of one node.
constexpr std::size_t kIdentityBytes = 1 + kClusterBytes + 8 + 8;

Result<NodeIdentity> DecodeIdentity(std::string_view bytes) {
  if (bytes.size() < kIdentityBytes || bytes[0] != kLocalRecordVersion) {
    return DamagedLocalRecord("its identity cannot be read");
  }
  const std::string_view numbers = bytes.substr(1 + kClusterBytes);
  return NodeIdentity{.cluster = std::string(bytes.substr(1, kClusterBytes)),
                      .node = NodeId{ReadBigEndian64(numbers)},
                      .incarnation = ReadBigEndian64(numbers.substr(8))};
}

std::string EncodeRejoining(const Rejoining& joining) {
  std::string value = EncodeNumbers({joining.incarnation});
  AppendNodes(value, joining.before);
  AppendAddresses(value, joining.addresses);
  return value;
}

Result<Rejoining> DecodeRejoining(std::string_view bytes) {
  if (bytes.size() < 1 + 8 || bytes[0] != kLocalRecordVersion) {
    return DamagedLocalRecord("its rejoin record cannot be read");
  }
  Rejoining joining{.before = {}, .incarnation = ReadBigEndian64(bytes.substr(1)), .addresses = {}};
  bytes.remove_prefix(1 + 8);
  std::optional<std::vector<NodeId>> before = TakeNodes(bytes);
  if (!before) {
    return DamagedLocalRecord("its list of former node ids is truncated");
  }
  joining.before = *std::move(before);
  joining.addresses = ReadAddresses(bytes);
  return joining;
}

}  // namespace

void AppendAddresses(std::string& value, const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses) {
    value += address + "\n";
  }
}

std::vector<std::string> ReadAddresses(std::string_view bytes) {
  std::vector<std::string> addresses;
  for (std::size_t end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    addresses.emplace_back(bytes.substr(0, end));
    bytes.remove_prefix(end + 1);
  }
  return addresses;
}

Status LocalRecords::Load() {
  const auto identity = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kIdentity)));
  if (identity) {
    identity_ = QUORATE_TRY(DecodeIdentity(*identity));
  }
  const auto recovery = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kRecovery)));
  if (recovery) {
    recovery_ = QUORATE_TRY(DecodeRecoveryRest(*recovery));
  }
  QUORATE_TRY(LoadWrites());
  const auto joining = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kRejoining)));
  const MutexLock lock(mutex_);
  if (joining) {
    rejoining_ = QUORATE_TRY(DecodeRejoining(*joining));
  }
  const auto aside = ScanLocalRecords(store_, LocalKind::kSetAside);
  for (; aside->Valid(); aside->Next()) {
    set_aside_.insert(StorageId{ReadBigEndian64(aside->key().substr(8 + 1))});
  }
  QUORATE_TRY(aside->status());
  QUORATE_TRY(LoadUnchosen());
  QUORATE_TRY(LoadPlanned());
  QUORATE_TRY(LoadSizes());
  const std::size_t key_bytes = LocalKey(LocalKind::kStorageId, PartitionId{}).size();
  const auto it = ScanLocalRecords(store_, LocalKind::kStorageId);
  for (; it->Valid(); it->Next()) {
    if (it->key().size() != key_bytes || it->value().size() != 1 + 8) {
      return DamagedLocalRecord("the location record of a replica cannot be read");
    }
    storage_ids_.emplace(PartitionId{ReadBigEndian64(it->key().substr(8 + 1))},
                         StorageId{ReadBigEndian64(it->value().substr(1))});
  }
  return it->status();
}

std::string LocalRecords::InventoryKey(StorageId storage_id) {
  return LocalKey(LocalKind::kInventory, storage_id);
}

Status LocalRecords::SaveFence(StorageId storage_id, std::optional<Lsn> applied) {
  const std::string key = LocalKey(LocalKind::kFence, storage_id);
  const std::optional<std::string> value =
      applied ? std::optional(EncodeNumbers({applied->value})) : std::nullopt;
  if (QUORATE_TRY(store_.Get(Family::kState, key)) == value) {
    return Ok();
  }
  return WriteLocalRecord(store_, key, value, {});
}

Result<bool> LocalRecords::IsFenced(StorageId storage_id, Lsn applied) const {
  return QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kFence, storage_id))) ==
         EncodeNumbers({applied.value});
}

Result<MarkRecord> LocalRecords::ReadMarks() const {
  constexpr std::size_t kMountsAt = 1 + 8 + 8;
  const auto value = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kMarks)));
  if (!value) {
    return MarkRecord();
  }
  const std::string_view bytes = *value;
  if (bytes.size() < kMountsAt || bytes.size() % 8 != 1 || bytes[0] != kLocalRecordVersion) {
    return DamagedLocalRecord("the record of its volumes cannot be read");
  }
  MarkRecord marks{.incarnation = ReadBigEndian64(bytes.substr(1)),
                   .generation = ReadBigEndian64(bytes.substr(1 + 8))};
  for (std::size_t at = kMountsAt; at < bytes.size(); at += 8) {
    marks.mounts.insert(StorageId{ReadBigEndian64(bytes.substr(at))});
  }
  return marks;
}

Status LocalRecords::SaveMarks(const MarkRecord& marks, kv::WriteOptions options) {
  std::string value = EncodeNumbers({marks.incarnation, marks.generation});
  for (const StorageId storage_id : marks.mounts) {
    AppendBigEndian64(value, storage_id.value);
  }
  return WriteLocalRecord(store_, LocalKey(LocalKind::kMarks), std::move(value), options);
}

Status LocalRecords::LoadWrites() {
  const auto begin = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kBegin)));
  const auto heard = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kHeard)));
  if ((begin && begin->size() != 1 + 8) || (heard && heard->size() % kHeardBytes != 1)) {
    return DamagedLocalRecord("the write positions of the nodes cannot be read");
  }
  if (begin) {
    begun_at_ = ReadBigEndian64(begin->substr(1));
  }
  for (std::size_t at = 1; heard && at < heard->size(); at += kHeardBytes) {
    const std::string_view one = std::string_view(*heard).substr(at);
    heard_.emplace(NodeId{ReadBigEndian64(one)},
                   HeardOfNode{.run = ReadBigEndian64(one.substr(8)),
                               .synced = ReadBigEndian64(one.substr(16))});
  }
  return Ok();
}

void LocalRecords::PutHeard(const Heard& heard, kv::WriteBatch& batch) {
  std::string value(1, kLocalRecordVersion);
  for (const auto& [node, known] : heard) {
    AppendBigEndian64(value, node.value);
    AppendBigEndian64(value, known.run);
    AppendBigEndian64(value, known.synced);
  }
  batch.Put(Family::kState, LocalKey(LocalKind::kHeard), std::move(value));
}

Result<LocalRecords::Contacts> LocalRecords::ReadContacts() const {
  const std::string value = QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kContacts)))
                                .value_or(std::string(1, kLocalRecordVersion));
  if (value.size() % 16 != 1 || value[0] != kLocalRecordVersion) {
    return DamagedLocalRecord("the times of its last contacts cannot be read");
  }
  Contacts contacts;
  for (std::string_view rest = std::string_view(value).substr(1); !rest.empty();
       rest.remove_prefix(16)) {
    contacts.emplace(NodeId{ReadBigEndian64(rest)}, ReadBigEndian64(rest.substr(8)));
  }
  return contacts;
}

Status LocalRecords::SaveContacts(const Contacts& contacts) {
  std::string value(1, kLocalRecordVersion);
  for (const auto& [node, time] : contacts) {
    AppendBigEndian64(value, node.value);
    AppendBigEndian64(value, static_cast<std::uint64_t>(time.count()));
  }
  return WriteLocalRecord(store_, LocalKey(LocalKind::kContacts), std::move(value), {});
}

Status LocalRecords::SaveHeard(const Heard& heard) {
  kv::WriteBatch batch;
  PutHeard(heard, batch);
  return store_.Write(std::move(batch), {});
}

Status LocalRecords::SaveBegin(std::optional<std::uint64_t> begun_at) {
  const auto value = begun_at ? std::optional(EncodeNumbers({*begun_at})) : std::nullopt;
  return WriteLocalRecord(store_, LocalKey(LocalKind::kBegin), value, {.sync = true});
}

Result<std::uint64_t> LocalRecords::ChooseIncarnation(std::uint64_t random) {
  const auto chosen =
      QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kChosenIncarnation)));
  if (chosen && chosen->size() == 1 + 8) {
    return ReadBigEndian64(chosen->substr(1));
  }
  QUORATE_TRY(WriteLocalRecord(store_, LocalKey(LocalKind::kChosenIncarnation),
                               EncodeNumbers({random}), {.sync = true}));
  return random;
}

Status LocalRecords::SaveFirstNode(std::uint64_t incarnation, env::Random& random) {
  NodeIdentity first{.cluster = {}, .node = NodeId{1}, .incarnation = incarnation};
  AppendBigEndian64(first.cluster, random.Next());
  AppendBigEndian64(first.cluster, random.Next());
  return SaveIdentity(first);
}

Status LocalRecords::SaveIdentity(const NodeIdentity& identity) {
  kv::WriteBatch batch;
  batch.Delete(Family::kState, LocalKey(LocalKind::kChosenIncarnation));
  batch.Put(Family::kState, LocalKey(LocalKind::kIdentity), EncodeNodeIdentity(identity));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  identity_ = identity;
  return Ok();
}

StorageId LocalRecords::StoredAs(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = storage_ids_.find(partition);
  return found == storage_ids_.end() ? FirstStorageId(partition) : found->second;
}

StorageId LocalRecords::StorageIdOfNextCopy(PartitionId partition) const {
  return NextStorageId(StoredAs(partition));
}

Status LocalRecords::Switch(PartitionId partition, StorageId storage_id, Old old) {
  const StorageId before = StoredAs(partition);
  kv::WriteBatch batch;
  PutStorageId(partition, storage_id, batch);
  if (old == Old::kSetAside) {
    PutSetAside(before, batch);
  }
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  if (old == Old::kSetAside) {
    set_aside_.insert(before);
  }
  storage_ids_.insert_or_assign(partition, storage_id);
  return Ok();
}

std::optional<Rejoining> LocalRecords::rejoining() const {
  const MutexLock lock(mutex_);
  return rejoining_;
}

Status LocalRecords::SaveRejoining(const Rejoining& joining) {
  QUORATE_TRY(WriteLocalRecord(store_, LocalKey(LocalKind::kRejoining), EncodeRejoining(joining),
                               {.sync = true}));
  const MutexLock lock(mutex_);
  rejoining_ = joining;
  return Ok();
}

Status LocalRecords::ForgetRejoining() {
  QUORATE_TRY(
      WriteLocalRecord(store_, LocalKey(LocalKind::kRejoining), std::nullopt, {.sync = true}));
  const MutexLock lock(mutex_);
  rejoining_.reset();
  return Ok();
}

Status LocalRecords::SaveRejoined(const NodeIdentity& identity,
                                  const std::map<StorageId, StorageId>& storage_ids) {
  const MutexLock lock(mutex_);
  kv::WriteBatch batch;
  batch.Put(Family::kState, LocalKey(LocalKind::kIdentity), EncodeNodeIdentity(identity));
  for (const auto& [before, storage_id] : storage_ids) {
    PutSetAside(before, batch);
    PutStorageId(PartitionOf(before), storage_id, batch);
  }
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  identity_ = identity;
  for (const auto& [before, storage_id] : storage_ids) {
    set_aside_.insert(before);
    storage_ids_.insert_or_assign(PartitionOf(before), storage_id);
  }
  return Ok();
}

void LocalRecords::PutStorageId(PartitionId partition, StorageId storage_id,
                                kv::WriteBatch& batch) {
  QUORATE_CHECK(PartitionOf(storage_id) == partition);
  batch.Put(Family::kState, LocalKey(LocalKind::kStorageId, partition),
            EncodeNumbers({storage_id.value}));
}

void LocalRecords::PutSetAside(StorageId storage_id, kv::WriteBatch& batch) {
  batch.Put(Family::kState, LocalKey(LocalKind::kSetAside, storage_id),
            std::string(1, kLocalRecordVersion));
}

std::vector<StorageId> LocalRecords::SetAside() const {
  const MutexLock lock(mutex_);
  return {set_aside_.begin(), set_aside_.end()};
}

Status LocalRecords::SaveSetAside(StorageId storage_id) {
  kv::WriteBatch batch;
  PutSetAside(storage_id, batch);
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  set_aside_.insert(storage_id);
  return Ok();
}

Status LocalRecords::DropSetAside(StorageId storage_id) {
  kv::WriteBatch batch;
  batch.Delete(Family::kState, LocalKey(LocalKind::kSetAside, storage_id));
  batch.Delete(Family::kState, LocalKey(LocalKind::kUnchosen, storage_id));
  QUORATE_TRY(store_.Write(std::move(batch), {}));
  const MutexLock lock(mutex_);
  set_aside_.erase(storage_id);
  unchosen_.erase(storage_id);
  return Ok();
}

Result<bool> LocalRecords::IsCatchingUp() const {
  return identity_ && QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kCatchingUp))) ==
                          EncodeNodeIdentity(*identity_);
}

Status LocalRecords::SaveCatchingUp(const NodeIdentity& identity) {
  return WriteLocalRecord(store_, LocalKey(LocalKind::kCatchingUp), EncodeNodeIdentity(identity),
                          {.sync = false});
}

Status LocalRecords::ForgetCatchingUp() {
  return WriteLocalRecord(store_, LocalKey(LocalKind::kCatchingUp), std::nullopt, {.sync = false});
}

Result<bool> LocalRecords::IsFencedLearner() const {
  return identity_ &&
         QUORATE_TRY(store_.Get(Family::kState, LocalKey(LocalKind::kFencedLearner))) ==
             EncodeNodeIdentity(*identity_);
}

Status LocalRecords::SaveFencedLearner() {
  return WriteLocalRecord(store_, LocalKey(LocalKind::kFencedLearner),
                          EncodeNodeIdentity(identity_.value()), {.sync = true});
}

}  // namespace quorate::cluster
