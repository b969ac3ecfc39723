#include "cluster/meta/node_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr char kWithoutZone = 1;  // The versions of the format.
constexpr char kWithZone = 2;
constexpr char kWithRole = 3;
constexpr std::size_t kNodeFixedBytes = 1 + 1 + 8 + 1;  // Up to the size of the first address.
constexpr std::string_view kReplicasKey = "cluster/replicas";

// The default has no key, so choosing it needs no cluster version.
std::optional<std::string> EncodeReplicas(std::size_t replicas) {
  return replicas == kDefaultReplicas ? std::nullopt : std::optional(std::to_string(replicas));
}

std::size_t DecodeReplicas(const std::optional<std::string>& value) {
  return value ? kReplicasMax : kDefaultReplicas;
}

std::string NodeRecordKey(NodeId id) {
  return fmt::format("{}{}", kNodeKeys, id.value);
}

std::optional<NodeRecord> RecordIn(const NodeTable::Nodes& nodes, NodeId id) {
  const auto found = nodes.find(id);
  return found == nodes.end() ? std::nullopt : std::optional(found->second);
}

// These bytes precede the format of a record without a role.
std::string EncodeRole(const NodeRecord& record) {
  std::string bytes = {kWithRole, static_cast<char>(record.role)};
  for (const std::string& scope : record.hold) {
    bytes += scope + '\n';
  }
  return bytes + '\0';
}

Result<NodeRecord> DecodeWithRole(std::string_view bytes) {
  const std::size_t end = bytes.find('\0', 2);
  if (end == std::string_view::npos || bytes.substr(end + 1).starts_with(kWithRole)) {
    return Error(Code::kCorruption, "the record of a node cannot be read");
  }
  NodeRecord record = QUORATE_TRY(NodeRecord::Decode(bytes.substr(end + 1)));
  record.role = static_cast<NodeRecord::Role>(bytes[1]);
  for (std::size_t at = 2; at < end; at += record.hold.back().size() + 1) {
    record.hold.emplace_back(bytes.substr(at, std::min(bytes.find('\n', at), end) - at));
  }
  if (!record.is_read_replica() && record.role != NodeRecord::Role::kPromoted) {
    return Error(Code::kCorruption, "the role of a node is unknown");
  }
  return record;
}

NodeRecord Announced(const std::optional<NodeRecord>& before, NodeRecord record) {
  if (before) {
    record.state = before->state;
    record.role = before->role;
    if (record.http_address.empty()) {
      record.http_address = before->http_address;  // Its server starts a moment later.
    }
  }
  if (!record.is_read_replica()) {
    record.hold.clear();
  }
  return record;
}

}  // namespace

std::optional<NodeId> ParseNodeKey(std::string_view key) {
  if (!key.starts_with(kNodeKeys)) {
    return std::nullopt;
  }
  key.remove_prefix(kNodeKeys.size());
  NodeId id;
  const auto parsed = std::from_chars(key.data(), key.data() + key.size(), id.value);
  return parsed.ec == std::errc() && parsed.ptr == key.data() + key.size() ? std::optional(id)
                                                                           : std::nullopt;
}

std::string NodeRecord::Encode() const {
  std::string bytes = {zone.empty() ? kWithoutZone : kWithZone, static_cast<char>(state)};
  AppendBigEndian64(bytes, incarnation);
  bytes.push_back(static_cast<char>(peer_address.size()));
  bytes += peer_address;
  if (!zone.empty()) {
    bytes.push_back(static_cast<char>(zone.size()));
    bytes += zone;
  }
  bytes += http_address;
  return role == Role::kFull ? bytes : EncodeRole(*this) + bytes;
}

Result<NodeRecord> NodeRecord::Decode(std::string_view bytes) {
  if (bytes.starts_with(kWithRole)) {
    return DecodeWithRole(bytes);
  }
  const std::size_t size =
      bytes.size() < kNodeFixedBytes ? 0 : static_cast<std::uint8_t>(bytes[kNodeFixedBytes - 1]);
  const bool has_zone = !bytes.empty() && bytes[0] == kWithZone;
  const std::size_t zone_at = kNodeFixedBytes + size + 1;
  if (bytes.size() < (has_zone ? zone_at : kNodeFixedBytes + size) ||
      (bytes[0] != kWithoutZone && !has_zone)) {
    return Error(Code::kCorruption, "the record of a node cannot be read");
  }
  const std::size_t zone_size = has_zone ? static_cast<std::uint8_t>(bytes[zone_at - 1]) : 0;
  const std::size_t rest = has_zone ? zone_at + zone_size : kNodeFixedBytes + size;
  if (bytes.size() < rest) {
    return Error(Code::kCorruption, "the record of a node ends too early");
  }
  const auto state = static_cast<NodeRecord::State>(bytes[1]);
  if (state < NodeRecord::State::kMember || state > NodeRecord::State::kReplaced) {
    return Error(Code::kCorruption, "the state of a node is unknown");
  }
  return NodeRecord{.state = state,
                    .incarnation = ReadBigEndian64(bytes.substr(2)),
                    .peer_address = std::string(bytes.substr(kNodeFixedBytes, size)),
                    .http_address = std::string(bytes.substr(rest)),
                    .zone = std::string(has_zone ? bytes.substr(zone_at, zone_size) : "")};
}

Result<NodeTable::Nodes> ReadNodes(const txn::Snapshot& meta) {
  NodeTable::Nodes nodes;
  QUORATE_TRY(meta.ForEachKey(kNodeKeys, [&nodes](std::string_view key, std::string_view value) {
    const std::optional<NodeId> id = ParseNodeKey(key);
    const Result<NodeRecord> record = NodeRecord::Decode(value);
    if (id && record) {
      nodes.emplace(*id, *record);
    }
    return true;
  }));
  return nodes;
}

void NodeTable::OnKey(const std::string& key, const std::optional<std::string>& value) {
  if (key == kReplicasKey) {
    const MutexLock lock(mutex_);
    replicas_ = DecodeReplicas(value);
    return;
  }
  const std::optional<NodeId> id = ParseNodeKey(key);
  if (!id || !value) {
    return;
  }
  if (const Result<NodeRecord> record = NodeRecord::Decode(*value)) {
    Set(*id, *record);
  }
}

Status NodeTable::Load(txn::TransactionManager& meta) {
  meta_ = &meta;
  {
    const MutexLock lock(mutex_);
    replicas_.reset();  // A copy may have replaced the replica since the last call.
  }
  const txn::Snapshot snapshot = QUORATE_TRY(meta.LocalSnapshot());
  const std::size_t stored = DecodeReplicas(QUORATE_TRY(snapshot.FindKey(kReplicasKey)));
  {
    const MutexLock lock(mutex_);
    replicas_ = replicas_.value_or(stored);  // OnKey() may have had a newer one.
  }
  return snapshot.ForEachKey(kNodeKeys, [this](std::string_view key, std::string_view value) {
    OnKey(std::string(key), std::string(value));
    return true;
  });
}

void NodeTable::Set(NodeId id, const NodeRecord& record) {
  {
    const MutexLock lock(mutex_);
    nodes_.insert_or_assign(id, record);
  }
  on_change_(id, record);
}

void NodeTable::SetRemovedHere(NodeId self) {
  Nodes nodes = List();
  nodes[self].state = NodeRecord::State::kRemoved;
  Set(self, nodes[self]);
}

NodeTable::Nodes NodeTable::List() const {
  const MutexLock lock(mutex_);
  return nodes_;
}

std::optional<NodeRecord::Role> NodeTable::FindRole(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? std::nullopt : std::optional(found->second.role);
}

bool NodeTable::IsRemoved(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.state == NodeRecord::State::kRemoved;
}

std::size_t NodeTable::replicas() const {
  const MutexLock lock(mutex_);
  return replicas_.value_or(kDefaultReplicas);
}

Status NodeTable::SetReplicas(std::size_t replicas) {
  QUORATE_CHECK(replicas == kDefaultReplicas || replicas == kReplicasMax);
  const auto stage = [value = EncodeReplicas(replicas)](txn::Transaction& transaction) -> Status {
    const std::optional<std::string> before = QUORATE_TRY(transaction.FindKey(kReplicasKey));
    return before == value
               ? transaction.Abort()
               : transaction.StageKey(std::string(kReplicasKey), std::make_optional(before), value);
  };
  return txn::StatusOf(txn::RunTransaction(*meta_, {}, stage));
}

Result<NodeId> NodeTable::Join(const NodeRecord& node) {
  NodeId joined;
  QUORATE_TRY(Edit([&](Nodes& nodes) {
    NodeRecord record = node;
    // Ids are never used again: the record of a node that was removed stays. The first node has not
    // announced itself, perhaps.
    joined = nodes.empty() ? NodeId{2} : nodes.rbegin()->first.Next();
    for (const auto& [id, known] : nodes) {
      if (known.incarnation == node.incarnation && known.state != NodeRecord::State::kRemoved) {
        joined = id;
        record.role = known.role;
        record.hold = known.hold;
        break;
      }
    }
    nodes[joined] = record;
    return Ok();
  }));
  return joined;
}

Status NodeTable::Announce(NodeId node, const NodeRecord& record) {
  // Nearly always nothing has changed, which needs no majority.
  if (const std::optional<NodeRecord> known = RecordIn(List(), node);
      known == Announced(known, record)) {
    return Ok();
  }
  return Edit([&](Nodes& nodes) {
    nodes.insert_or_assign(node, Announced(RecordIn(nodes, node), record));
    return Ok();
  });
}

Status NodeTable::SetState(NodeId node, NodeRecord::State state) {
  const std::optional<NodeRecord> known = RecordIn(List(), node);
  if (!known || known->state == NodeRecord::State::kRemoved) {
    return Error(Code::kNotFound, fmt::format("there is no node {}", node.value));
  }
  return Edit([&](Nodes& nodes) -> Status {
    const std::optional<NodeRecord> stored = RecordIn(nodes, node);
    // New addresses leave the caller's decision valid. Another state does not.
    if (!stored || (stored->state != known->state && stored->state != state)) {
      return Error(
          Code::kConflict,
          fmt::format("another command has just changed the state of node {}", node.value));
    }
    nodes[node].state = state;
    return Ok();
  });
}

Status NodeTable::PromoteIfNoFullNode() {
  const auto promote = [](Nodes& nodes) {
    Nodes promoted = nodes;
    for (auto& [id, record] : promoted) {
      if (record.state == NodeRecord::State::kRemoved) {
        continue;
      }
      if (!record.is_read_replica()) {
        return Ok();
      }
      record.role = NodeRecord::Role::kPromoted;
      record.hold.clear();
    }
    nodes = std::move(promoted);
    return Ok();
  };
  // Nearly always there is a full node, which needs no majority.
  const txn::Snapshot local = QUORATE_TRY(meta_->LocalSnapshot());
  const Nodes known = QUORATE_TRY(ReadNodes(local));
  Nodes trial = known;
  QUORATE_TRY(promote(trial));
  return trial == known ? Ok() : Edit(promote);
}

Status NodeTable::Edit(const std::function<Status(Nodes&)>& edit) {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    const Nodes before = QUORATE_TRY(ReadNodes(transaction.snapshot()));
    Nodes after = before;
    QUORATE_TRY(edit(after));
    for (const auto& [id, record] : after) {
      if (const std::optional<NodeRecord> stored = RecordIn(before, id); stored != record) {
        // Its replicas were replaced, so a removed node must never vote again.
        constexpr auto kRemoved = NodeRecord::State::kRemoved;
        QUORATE_CHECK(!stored || stored->state != kRemoved || record.state == kRemoved);
        const auto expected = stored ? std::optional(stored->Encode()) : std::nullopt;
        QUORATE_TRY(
            transaction.StageKey(NodeRecordKey(id), std::make_optional(expected), record.Encode()));
      }
    }
    return after == before ? transaction.Abort() : Ok();
  };
  return txn::StatusOf(txn::RunTransaction(*meta_, {}, stage));
}

}  // namespace quorate::cluster
