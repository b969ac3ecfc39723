// This header has the keys and encodings that the source files of LocalRecords share
// (docs/formats/data_directory.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"

namespace quorate::cluster {

inline constexpr char kLocalRecordVersion = 1;

enum class LocalKind : char {
  kCatchingUp = 'A',
  kBegin = 'B',
  kChosenIncarnation = 'C',
  kSetAside = 'D',
  kFirstStart = 'E',
  kFence = 'F',
  kHeard = 'H',
  kIdentity = 'I',
  kRejoining = 'J',
  kSharedSize = 'K',
  kName = 'M',
  kStorageId = 'N',
  kFencedLearner = 'O',
  kInventory = 'P',
  kRecovery = 'R',
  kSize = 'S',
  kContacts = 'T',
  kUnchosen = 'U',
  kMarks = 'V',
  kPlanned = 'X'
};

// Partition 0 does not exist, so its part of the store is free.
inline std::string LocalKey(LocalKind kind) {
  return std::string(8, '\0') + static_cast<char>(kind);
}

// Returns the key of a record about one partition or one StorageId.
template <class Tag>
std::string LocalKey(LocalKind kind, StrongId<Tag> id) {
  std::string key = LocalKey(kind);
  AppendBigEndian64(key, id.value);
  return key;
}

inline Error DamagedLocalRecord(std::string_view what) {
  return Error(Code::kCorruption, "record of this node: " + std::string(what));
}

// Returns the beginning of a record: the version of the format, followed by `numbers`.
inline std::string EncodeNumbers(std::initializer_list<std::uint64_t> numbers) {
  std::string value(1, kLocalRecordVersion);
  for (const std::uint64_t number : numbers) {
    AppendBigEndian64(value, number);
  }
  return value;
}

// Writes one record, or deletes it if `value` is nullopt.
inline Status WriteLocalRecord(kv::Store& store, const std::string& key,
                               std::optional<std::string> value, kv::WriteOptions options) {
  kv::WriteBatch batch;
  if (value) {
    batch.Put(kv::Family::kState, key, *std::move(value));
  } else {
    batch.Delete(kv::Family::kState, key);
  }
  return store.Write(std::move(batch), options);
}

// Returns an iterator over the records of one kind about all partitions or StorageIds.
inline auto ScanLocalRecords(kv::Store& store, LocalKind kind) {
  return store.NewIterator(kv::Family::kState, LocalKey(kind, StorageId{0}),
                           LocalKey(kind, StorageId{~std::uint64_t{0}}));
}

inline std::string EncodeNodeIdentity(const NodeIdentity& identity) {
  std::string value(1, kLocalRecordVersion);
  value += identity.cluster;
  AppendBigEndian64(value, identity.node.value);
  AppendBigEndian64(value, identity.incarnation);
  return value;
}

inline void AppendNodes(std::string& value, const std::vector<NodeId>& nodes) {
  AppendBigEndian64(value, nodes.size());
  for (const NodeId node : nodes) {
    AppendBigEndian64(value, node.value);
  }
}

// Removes a list of nodes from the front of `bytes`, and returns it. Returns nullopt if `bytes`
// ends too early.
inline std::optional<std::vector<NodeId>> TakeNodes(std::string_view& bytes) {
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

Result<RecoveryRest> DecodeRecoveryRest(std::string_view bytes);

}  // namespace quorate::cluster
