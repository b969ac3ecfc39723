// NodeTable lists the nodes of the cluster with their addresses, and knows how many of them should have each repository.
//
// The keys `node/<id>` and `cluster/replicas` of the meta partition hold the truth. The copy in memory follows the
// entries that this node's replica of the meta partition applies. docs/formats/catalog.md.
//
// Safe from any thread. Join() and Announce() block on the group of the meta partition.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/replica_count.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

struct NodeRecord {
  enum class State : std::uint8_t {
    kMember = 1,
    // The node's replicas move to other nodes, and then it is removed.
    kLeaving = 2,
    // The node's id is never used again, and no node talks to it.
    kRemoved = 3,
    kDrained = 4,  // A member that leads nothing, and whose replicas move to other nodes.
    // The node is away, and other nodes get its replicas now. It is a member again once it is back.
    kReplaced = 5,
  };
  // The role is chosen when the node joins. Only a recovery changes it.
  enum class Role : std::uint8_t {
    kFull = 0,
    // The node has only learners, and no group counts on it.
    kReadReplica = 1,
    kPromoted = 2,  // A full node that was a read replica.
  };
  State state = State::kMember;
  // The incarnation of the data directory that joined.
  std::uint64_t incarnation = 0;
  std::string peer_address;  // HOST:PORT; empty if the node has none.
  std::string http_address;
  // The value of `serve --zone`, which has at most 255 bytes.
  std::string zone{};
  Role role = Role::kFull;
  std::vector<std::string> hold{};  // NodeOptions::hold of a read replica.

  bool is_read_replica() const { return role == Role::kReadReplica; }

  std::string Encode() const;
  static Result<NodeRecord> Decode(std::string_view bytes);

  friend bool operator==(const NodeRecord&, const NodeRecord&) = default;
};

// The key prefix of all node records.
inline constexpr std::string_view kNodeKeys = "node/";
// Returns nullopt if `key` is not the key of a node record.
std::optional<NodeId> ParseNodeKey(std::string_view key);

// Reads all records from a snapshot of the meta partition. Blocks. Those that cannot be read are left
// out.
Result<std::map<NodeId, NodeRecord>> ReadNodes(const txn::Snapshot& meta);

class NodeTable {
 public:
  using Nodes = std::map<NodeId, NodeRecord>;
  // Receives each new or changed record.
  using Observer = std::function<void(NodeId, const NodeRecord&)>;

  explicit NodeTable(Observer on_change) : on_change_(std::move(on_change)) {}

  NodeTable(const NodeTable&) = delete;
  NodeTable& operator=(const NodeTable&) = delete;

  // Receives each key from txn::TransactionManagerDeps::on_keys of the meta partition.
  void OnKey(const std::string& key, const std::optional<std::string>& value);
  // Reads all records. Blocks.
  Status Load(txn::TransactionManager& meta);

  Nodes List() const;
  // Returns nullopt if this node has not heard of `node` yet.
  std::optional<NodeRecord::Role> FindRole(NodeId node) const;
  bool IsReadReplica(NodeId node) const { return FindRole(node) == NodeRecord::Role::kReadReplica; }
  // Returns false for a node that this one has not heard of yet.
  bool IsRemoved(NodeId node) const;
  // Returns the number of voters that each repository should have.
  std::size_t replicas() const;

  // NodeCommands::SetReplicas() checks the number.
  Status SetReplicas(std::size_t replicas);
  // Adds a node and returns its id. A second call with the same incarnation returns the same id,
  // and keeps the role.
  Result<NodeId> Join(const NodeRecord& node);
  // Stores the addresses of `node`. An empty address for clients leaves the stored one unchanged.
  Status Announce(NodeId node, const NodeRecord& record);
  // Fails with kNotFound if the node does not exist or was removed, and with kConflict if it got a
  // third state meanwhile.
  Status SetState(NodeId node, NodeRecord::State state);
  // Makes full nodes of all members at once, if only read replicas are left.
  Status PromoteIfNoFullNode();
  // Notes in memory that this node is removed, because it no longer follows the meta partition.
  void SetRemovedHere(NodeId self);

 private:
  // Commits the records that `edit` changes or adds. It gets the current ones, once for each attempt.
  Status Edit(const std::function<Status(Nodes&)>& edit);
  void Set(NodeId id, const NodeRecord& record);

  const Observer on_change_;
  txn::TransactionManager* meta_ = nullptr;  // Set by Load().

  mutable Mutex mutex_;  // Guards what follows.
  std::optional<std::size_t> replicas_ QUORATE_GUARDED_BY(mutex_);
  Nodes nodes_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
