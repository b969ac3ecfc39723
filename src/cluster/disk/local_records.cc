#include "cluster/disk/local_records.h"

#include <utility>

#include "base/bytes.h"

namespace quorate::cluster {
namespace {

using kv::Family;

constexpr int kCopyShift = 40;
constexpr std::uint64_t kPartitionMask = (std::uint64_t{1} << kCopyShift) - 1;

constexpr char kFormatVersion = 1;
constexpr std::size_t kClusterBytes = 16;
constexpr std::size_t kHeardBytes = 8 + 8 + 8;  // Of one node.
constexpr std::size_t kIdentityBytes = 1 + kClusterBytes + 8 + 8;

enum class Kind : char {
  kBegin = 'B',
  kChosenIncarnation = 'C',
  kSetAside = 'D',
  kFirstStart = 'E',
  kFence = 'F',
  kHeard = 'H',
  kIdentity = 'I',
  kRejoining = 'J',
  kNumber = 'N',
  kOverruled = 'O',
  kInventory = 'P',
  kRecovery = 'R',
  kSize = 'S',
  kContacts = 'T',
  kUnchosen = 'U',
  kMarks = 'V',
  kPlanned = 'X'
};

// Partition 0 does not exist, so its part of the store is free.
std::string Key(Kind kind, std::optional<PartitionId> partition = std::nullopt) {
  std::string key(8, '\0');
  key.push_back(static_cast<char>(kind));
  if (partition) {
    AppendBigEndian64(key, partition->value);
  }
  return key;
}

Error Damaged(std::string_view what) {
  return Error(Code::kCorruption, "record of this node: " + std::string(what));
}

Result<NodeIdentity> DecodeIdentity(std::string_view bytes) {
  if (bytes.size() < kIdentityBytes || bytes[0] != kFormatVersion) {
    return Damaged("its identity cannot be read");
  }
  const std::string_view numbers = bytes.substr(1 + kClusterBytes);
  return NodeIdentity{.cluster = std::string(bytes.substr(1, kClusterBytes)),
                      .node = NodeId{ReadBigEndian64(numbers)},
                      .incarnation = ReadBigEndian64(numbers.substr(8))};
}

std::string EncodeIdentity(const NodeIdentity& identity) {
  std::string value(1, kFormatVersion);
  value += identity.cluster;
  AppendBigEndian64(value, identity.node.value);
  AppendBigEndian64(value, identity.incarnation);
  return value;
}

std::string EncodeFence(Lsn applied) {
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, applied.value);
  return value;
}

void AppendNodes(std::string& value, const std::vector<NodeId>& nodes) {
  AppendBigEndian64(value, nodes.size());
  for (const NodeId node : nodes) {
    AppendBigEndian64(value, node.value);
  }
}

// Takes them from the front of `bytes`. Nothing: it ends too early.
std::optional<std::vector<NodeId>> TakeNodes(std::string_view& bytes) {
  if (bytes.size() < 8 || ReadBigEndian64(bytes) > bytes.size() / 8 - 1) {
    return std::nullopt;
  }
  std::vector<NodeId> nodes(ReadBigEndian64(bytes));
  bytes.remove_prefix(8);
  for (NodeId& node : nodes) {
    node = NodeId{ReadBigEndian64(bytes)};
    bytes.remove_prefix(8);
  }
  return nodes;
}

std::string EncodeRejoining(const Rejoining& joining) {
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, joining.incarnation);
  AppendNodes(value, joining.before);
  AppendAddresses(value, joining.addresses);
  return value;
}

Result<Rejoining> DecodeRejoining(std::string_view bytes) {
  if (bytes.size() < 1 + 8 || bytes[0] != kFormatVersion) {
    return Damaged("its rejoin record cannot be read");
  }
  Rejoining joining{.before = {}, .incarnation = ReadBigEndian64(bytes.substr(1)), .addresses = {}};
  bytes.remove_prefix(1 + 8);
  std::optional<std::vector<NodeId>> before = TakeNodes(bytes);
  if (!before) {
    return Damaged("its list of former node ids is truncated");
  }
  joining.before = *std::move(before);
  joining.addresses = ReadAddresses(bytes);
  return joining;
}

// The addresses follow the nodes.
std::string EncodeRecoveryRest(const RecoveryRest& rest) {
  std::string value(1, kFormatVersion);
  AppendNodes(value, rest.abandoned);
  AppendAddresses(value, rest.addresses);
  return value;
}

Result<RecoveryRest> DecodeRecoveryRest(std::string_view bytes) {
  if (bytes.empty() || bytes[0] != kFormatVersion) {
    return Damaged("its recovery record cannot be read");
  }
  bytes.remove_prefix(1);
  std::optional<std::vector<NodeId>> abandoned = TakeNodes(bytes);
  if (!abandoned) {
    return Damaged("its recovery record is truncated");
  }
  RecoveryRest rest;
  rest.abandoned = *std::move(abandoned);
  rest.addresses = ReadAddresses(bytes);
  return rest;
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
  const auto identity = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kIdentity)));
  if (identity) {
    identity_ = QUORATE_TRY(DecodeIdentity(*identity));
  }
  const auto recovery = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kRecovery)));
  if (recovery) {
    recovery_ = QUORATE_TRY(DecodeRecoveryRest(*recovery));
  }
  QUORATE_TRY(LoadWrites());
  const auto joining = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kRejoining)));
  const MutexLock lock(mutex_);
  if (joining) {
    rejoining_ = QUORATE_TRY(DecodeRejoining(*joining));
  }
  const auto aside = store_.NewIterator(Family::kState, Key(Kind::kSetAside, PartitionId{0}),
                                        Key(Kind::kSetAside, PartitionId{~std::uint64_t{0}}));
  for (; aside->Valid(); aside->Next()) {
    set_aside_.insert(PartitionId{ReadBigEndian64(aside->key().substr(8 + 1))});
  }
  QUORATE_TRY(aside->status());
  QUORATE_TRY(LoadUnchosen());
  QUORATE_TRY(LoadPlanned());
  QUORATE_TRY(LoadSizes());
  const std::string first = Key(Kind::kNumber, PartitionId{0});
  const std::string end = Key(Kind::kNumber, PartitionId{~std::uint64_t{0}});
  const auto it = store_.NewIterator(Family::kState, first, end);
  for (; it->Valid(); it->Next()) {
    if (it->key().size() != first.size() || it->value().size() != 1 + 8) {
      return Damaged("the location record of a replica cannot be read");
    }
    numbers_.emplace(PartitionId{ReadBigEndian64(it->key().substr(8 + 1))},
                     PartitionId{ReadBigEndian64(it->value().substr(1))});
  }
  return it->status();
}

std::string LocalRecords::InventoryKey(PartitionId number) {
  return Key(Kind::kInventory, number);
}

Status LocalRecords::LoadUnchosen() {
  const auto it = store_.NewIterator(Family::kState, Key(Kind::kUnchosen, PartitionId{0}),
                                     Key(Kind::kUnchosen, PartitionId{~std::uint64_t{0}}));
  for (; it->Valid(); it->Next()) {
    if (it->value().empty()) {
      return Damaged("the name of a replica that is set aside cannot be read");
    }
    // An earlier release may have deleted the data.
    if (const PartitionId number{ReadBigEndian64(it->key().substr(8 + 1))};
        set_aside_.contains(number)) {
      unchosen_.emplace(number, it->value().substr(1));
    }
  }
  return it->status();
}

Status LocalRecords::LoadPlanned() {
  const auto it = store_.NewIterator(Family::kState, Key(Kind::kPlanned, PartitionId{0}),
                                     Key(Kind::kPlanned, PartitionId{~std::uint64_t{0}}));
  for (; it->Valid(); it->Next()) {
    const std::string_view value = it->value();
    if (value.size() < 1 + 8 + 8 + 8) {
      return Damaged("the plan of its recovery cannot be read");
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

Status LocalRecords::LoadSizes() {
  const auto it = store_.NewIterator(Family::kState, Key(Kind::kSize, PartitionId{0}),
                                     Key(Kind::kSize, PartitionId{~std::uint64_t{0}}));
  for (; it->Valid(); it->Next()) {
    if (it->value().size() == 1 + 8) {  // Otherwise it is measured again.
      sizes_.emplace(PartitionId{ReadBigEndian64(it->key().substr(8 + 1))},
                     ReadBigEndian64(it->value().substr(1)));
    }
  }
  return it->status();
}

LocalRecords::Sizes LocalRecords::sizes() const {
  const MutexLock lock(mutex_);
  return sizes_;
}

std::uint64_t LocalRecords::SizeOf(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = sizes_.find(partition);
  return found == sizes_.end() ? 0 : found->second;
}

Status LocalRecords::SaveSize(PartitionId partition, std::uint64_t bytes) {
  kv::WriteBatch batch;
  {
    const MutexLock lock(mutex_);
    if (bytes == 0 && sizes_.erase(partition) == 0) {
      return Ok();
    }
    if (bytes > 0) {
      sizes_.insert_or_assign(partition, bytes);
    }
  }
  if (bytes > 0) {
    std::string value(1, kFormatVersion);
    AppendBigEndian64(value, bytes);
    batch.Put(Family::kState, Key(Kind::kSize, partition), std::move(value));
  } else {
    batch.Delete(Family::kState, Key(Kind::kSize, partition));
  }
  return store_.Write(std::move(batch), {});
}

Status LocalRecords::SaveFence(PartitionId number, std::optional<Lsn> applied) {
  const std::string key = Key(Kind::kFence, number);
  const std::optional<std::string> value =
      applied ? std::optional(EncodeFence(*applied)) : std::nullopt;
  if (QUORATE_TRY(store_.Get(Family::kState, key)) == value) {
    return Ok();
  }
  kv::WriteBatch batch;
  if (value) {
    batch.Put(Family::kState, key, *value);
  } else {
    batch.Delete(Family::kState, key);
  }
  return store_.Write(std::move(batch), {});
}

Result<bool> LocalRecords::IsFenced(PartitionId number, Lsn applied) const {
  return QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kFence, number))) == EncodeFence(applied);
}

Result<MarkRecord> LocalRecords::ReadMarks() const {
  constexpr std::size_t kMountsAt = 1 + 8 + 8;
  const auto value = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kMarks)));
  if (!value) {
    return MarkRecord();
  }
  const std::string_view bytes = *value;
  if (bytes.size() < kMountsAt || bytes.size() % 8 != 1 || bytes[0] != kFormatVersion) {
    return Damaged("the record of its volumes cannot be read");
  }
  MarkRecord marks{.incarnation = ReadBigEndian64(bytes.substr(1)),
                   .generation = ReadBigEndian64(bytes.substr(1 + 8))};
  for (std::size_t at = kMountsAt; at < bytes.size(); at += 8) {
    marks.mounts.insert(PartitionId{ReadBigEndian64(bytes.substr(at))});
  }
  return marks;
}

Status LocalRecords::SaveMarks(const MarkRecord& marks, kv::WriteOptions options) {
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, marks.incarnation);
  AppendBigEndian64(value, marks.generation);
  for (const PartitionId number : marks.mounts) {
    AppendBigEndian64(value, number.value);
  }
  kv::WriteBatch batch;
  batch.Put(Family::kState, Key(Kind::kMarks), std::move(value));
  return store_.Write(std::move(batch), options);
}

Status LocalRecords::LoadWrites() {
  const auto begin = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kBegin)));
  const auto heard = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kHeard)));
  if ((begin && begin->size() != 1 + 8) || (heard && heard->size() % kHeardBytes != 1)) {
    return Damaged("the write positions of the nodes cannot be read");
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
  std::string value(1, kFormatVersion);
  for (const auto& [node, known] : heard) {
    AppendBigEndian64(value, node.value);
    AppendBigEndian64(value, known.run);
    AppendBigEndian64(value, known.synced);
  }
  batch.Put(Family::kState, Key(Kind::kHeard), std::move(value));
}

Result<LocalRecords::Contacts> LocalRecords::ReadContacts() const {
  const std::string value = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kContacts)))
                                .value_or(std::string(1, kFormatVersion));
  if (value.size() % 16 != 1 || value[0] != kFormatVersion) {
    return Damaged("the times of its last contacts cannot be read");
  }
  Contacts contacts;
  for (std::string_view rest = std::string_view(value).substr(1); !rest.empty();
       rest.remove_prefix(16)) {
    contacts.emplace(NodeId{ReadBigEndian64(rest)}, ReadBigEndian64(rest.substr(8)));
  }
  return contacts;
}

Status LocalRecords::SaveContacts(const Contacts& contacts) {
  std::string value(1, kFormatVersion);
  for (const auto& [node, time] : contacts) {
    AppendBigEndian64(value, node.value);
    AppendBigEndian64(value, static_cast<std::uint64_t>(time.count()));
  }
  kv::WriteBatch batch;
  batch.Put(Family::kState, Key(Kind::kContacts), std::move(value));
  return store_.Write(std::move(batch), {});
}

Status LocalRecords::SaveHeard(const Heard& heard) {
  kv::WriteBatch batch;
  PutHeard(heard, batch);
  return store_.Write(std::move(batch), {});
}

Status LocalRecords::SaveBegin(std::optional<std::uint64_t> begun_at) {
  kv::WriteBatch batch;
  if (begun_at) {
    std::string value(1, kFormatVersion);
    AppendBigEndian64(value, *begun_at);
    batch.Put(Family::kState, Key(Kind::kBegin), std::move(value));
  } else {
    batch.Delete(Family::kState, Key(Kind::kBegin));
  }
  return store_.Write(std::move(batch), {.sync = true});
}

Result<std::uint64_t> LocalRecords::ChooseIncarnation(std::uint64_t random) {
  const auto chosen = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kChosenIncarnation)));
  if (chosen && chosen->size() == 1 + 8) {
    return ReadBigEndian64(chosen->substr(1));
  }
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, random);
  kv::WriteBatch batch;
  batch.Put(Family::kState, Key(Kind::kChosenIncarnation), std::move(value));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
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
  batch.Delete(Family::kState, Key(Kind::kChosenIncarnation));
  batch.Put(Family::kState, Key(Kind::kIdentity), EncodeIdentity(identity));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  identity_ = identity;
  return Ok();
}

PartitionId LocalRecords::StoredAs(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = numbers_.find(partition);
  return found == numbers_.end() ? partition : found->second;
}

PartitionId LocalRecords::NumberOfNextCopy(PartitionId partition) const {
  return NextNumber(StoredAs(partition));
}

PartitionId LocalRecords::NextNumber(PartitionId number) {
  return PartitionId{number.value + (std::uint64_t{1} << kCopyShift)};
}

Status LocalRecords::Switch(PartitionId partition, PartitionId number, Old old) {
  const PartitionId before = StoredAs(partition);
  kv::WriteBatch batch;
  PutNumber(partition, number, batch);
  if (old == Old::kSetAside) {
    PutSetAside(before, batch);
  }
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  if (old == Old::kSetAside) {
    set_aside_.insert(before);
  }
  numbers_.insert_or_assign(partition, number);
  return Ok();
}

Status LocalRecords::ForgetRecovery() {
  kv::WriteBatch batch;
  batch.Delete(Family::kState, Key(Kind::kRecovery));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  recovery_.reset();
  return Ok();
}

std::optional<Rejoining> LocalRecords::rejoining() const {
  const MutexLock lock(mutex_);
  return rejoining_;
}

Status LocalRecords::SaveRejoining(const Rejoining& joining) {
  kv::WriteBatch batch;
  batch.Put(Family::kState, Key(Kind::kRejoining), EncodeRejoining(joining));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  rejoining_ = joining;
  return Ok();
}

Status LocalRecords::ForgetRejoining() {
  kv::WriteBatch batch;
  batch.Delete(Family::kState, Key(Kind::kRejoining));
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  rejoining_.reset();
  return Ok();
}

Status LocalRecords::SaveRejoined(const NodeIdentity& identity,
                                  const std::map<PartitionId, PartitionId>& numbers) {
  const MutexLock lock(mutex_);
  kv::WriteBatch batch;
  batch.Put(Family::kState, Key(Kind::kIdentity), EncodeIdentity(identity));
  for (const auto& [before, number] : numbers) {
    PutSetAside(before, batch);
    PutNumber(PartitionOf(before), number, batch);
  }
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  identity_ = identity;
  for (const auto& [before, number] : numbers) {
    set_aside_.insert(before);
    numbers_.insert_or_assign(PartitionOf(before), number);
  }
  return Ok();
}

void LocalRecords::PutRecovery(const NodeIdentity& identity, const RecoveryRest& rest,
                               kv::WriteBatch& batch) {
  batch.Put(Family::kState, Key(Kind::kIdentity), EncodeIdentity(identity));
  batch.Put(Family::kState, Key(Kind::kRecovery), EncodeRecoveryRest(rest));
  batch.Delete(Family::kState, Key(Kind::kHeard));
  batch.Delete(Family::kState, Key(Kind::kBegin));
  batch.Delete(Family::kState, Key(Kind::kRejoining));
  batch.DeleteRange(Family::kState, Key(Kind::kPlanned, PartitionId{0}),
                    Key(Kind::kPlanned, PartitionId{~std::uint64_t{0}}));
}

void LocalRecords::PutNumber(PartitionId partition, PartitionId number, kv::WriteBatch& batch) {
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, number.value);
  batch.Put(Family::kState, Key(Kind::kNumber, partition), std::move(value));
}

void LocalRecords::PutBack(PartitionId partition, PartitionId number, kv::WriteBatch& batch) {
  PutNumber(partition, number, batch);
  batch.Delete(Family::kState, Key(Kind::kSetAside, number));
}

void LocalRecords::PutSetAside(PartitionId number, kv::WriteBatch& batch) {
  batch.Put(Family::kState, Key(Kind::kSetAside, number), std::string(1, kFormatVersion));
}

std::vector<PartitionId> LocalRecords::SetAside() const {
  const MutexLock lock(mutex_);
  return {set_aside_.begin(), set_aside_.end()};
}

Status LocalRecords::SaveSetAside(PartitionId number) {
  kv::WriteBatch batch;
  PutSetAside(number, batch);
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  set_aside_.insert(number);
  return Ok();
}

Status LocalRecords::DropSetAside(PartitionId number) {
  kv::WriteBatch batch;
  batch.Delete(Family::kState, Key(Kind::kSetAside, number));
  batch.Delete(Family::kState, Key(Kind::kUnchosen, number));
  QUORATE_TRY(store_.Write(std::move(batch), {}));
  const MutexLock lock(mutex_);
  set_aside_.erase(number);
  unchosen_.erase(number);
  return Ok();
}

void LocalRecords::PutUnchosen(PartitionId number, const std::string& name, kv::WriteBatch& batch) {
  PutSetAside(number, batch);
  batch.Put(Family::kState, Key(Kind::kUnchosen, number), kFormatVersion + name);
}

std::map<PartitionId, std::string> LocalRecords::Unchosen() const {
  const MutexLock lock(mutex_);
  return unchosen_;
}

std::optional<std::string> LocalRecords::FindUnchosen(PartitionId number) const {
  const MutexLock lock(mutex_);
  const auto found = unchosen_.find(number);
  return found == unchosen_.end() ? std::nullopt : std::optional(found->second);
}

Status LocalRecords::SaveUnchosen(PartitionId number) {
  const PartitionId partition = PartitionOf(number);
  const bool is_in_use = StoredAs(partition) == number;
  kv::WriteBatch batch;
  PutUnchosen(number, "", batch);
  if (is_in_use) {
    PutNumber(partition, NextNumber(number), batch);
  }
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = true}));
  const MutexLock lock(mutex_);
  set_aside_.insert(number);
  unchosen_.emplace(number, "");
  if (is_in_use) {
    numbers_.insert_or_assign(partition, NextNumber(number));
  }
  return Ok();
}

void LocalRecords::PutPlanned(PartitionId partition, const PlannedGroup& group,
                              kv::WriteBatch& batch) {
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, group.identity);
  AppendBigEndian64(value, group.lsn.value);
  AppendBigEndian64(value, group.hash);
  batch.Put(Family::kState, Key(Kind::kPlanned, partition), value + group.difference);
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
    batch.Delete(Family::kState, Key(Kind::kPlanned, partition));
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
  std::string value(1, kFormatVersion);
  AppendBigEndian64(value, next_partition.value);
  batch.Put(Family::kState, Key(Kind::kFirstStart), std::move(value));
}

Result<std::optional<PartitionId>> LocalRecords::ReadFirstStart() const {
  const auto value = QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kFirstStart)));
  if (value && value->size() != 1 + 8) {
    return Damaged("the record of its first start after a recovery cannot be read");
  }
  return value ? std::optional(PartitionId{ReadBigEndian64(value->substr(1))}) : std::nullopt;
}

Status LocalRecords::ForgetFirstStart() {
  kv::WriteBatch batch;
  batch.Delete(Family::kState, Key(Kind::kFirstStart));
  return store_.Write(std::move(batch), {.sync = true});
}

Result<bool> LocalRecords::IsOverruled() const {
  return identity_ && QUORATE_TRY(store_.Get(Family::kState, Key(Kind::kOverruled))) ==
                          EncodeIdentity(*identity_);
}

Status LocalRecords::SaveOverruled() {
  kv::WriteBatch batch;
  batch.Put(Family::kState, Key(Kind::kOverruled), EncodeIdentity(identity_.value()));
  return store_.Write(std::move(batch), {.sync = true});
}

PartitionId LocalRecords::PartitionOf(PartitionId number) {
  return PartitionId{number.value & kPartitionMask};
}

}  // namespace quorate::cluster
