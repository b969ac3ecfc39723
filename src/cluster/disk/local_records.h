// LocalRecords: what a node stores about itself, beside the partitions: its identity in the cluster,
// and where it keeps the replica of each partition.
//
// A copy that replaces a replica gets another StorageId, so that both can exist side by side until one small record
// switches from the old to the new one.
//
// docs/formats/data_directory.md. Safe from any thread; writes block.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/random.h"
#include "kv/store.h"

namespace quorate::cluster {

struct NodeIdentity {
  std::string cluster;  // 16 random bytes.
  NodeId node;
  std::uint64_t incarnation = 0;  // Random.

  friend bool operator==(const NodeIdentity&, const NodeIdentity&) = default;
};

// What `quorate recover` left to the next start.
struct RecoveryRest {
  std::vector<NodeId> abandoned;       // The directory is to list them as removed.
  std::vector<std::string> addresses;  // Of the other survivors, one of which has the directory.

  friend bool operator==(const RecoveryRest&, const RecoveryRest&) = default;
};

// A node that was started from an old copy of its disk becomes another node of its cluster (RollbackDetector). It has when its
// identity has this incarnation.
struct Rejoining {
  std::vector<NodeId> before;          // The nodes that it was, which are to be removed.
  std::uint64_t incarnation = 0;       // With which it joins.
  std::vector<std::string> addresses;  // Of other nodes.

  friend bool operator==(const Rejoining&, const Rejoining&) = default;
};

// What the plan of a recovery has promised of a group.
struct PlannedGroup {
  std::uint64_t identity = 0;
  // Its newest transaction.
  Lsn lsn{};
  std::uint32_t hash = 0;
  std::string difference{};  // Empty: the result has yet to be compared.

  friend bool operator==(const PlannedGroup&, const PlannedGroup&) = default;
};

// How far the data of another node was durable, as it said itself.
struct HeardOfNode {
  std::uint64_t run = 0;  // Which of its processes said so.
  std::uint64_t synced = 0;

  friend bool operator==(const HeardOfNode&, const HeardOfNode&) = default;
};

// Which marks were durable on the node's other volumes (VolumeMarks).
struct MarkRecord {
  std::uint64_t incarnation = 0;
  std::uint64_t generation = 0;  // 0: none were.
  std::set<StorageId> mounts{};  // The replicas whose folders have a mark.
};

// Addresses of nodes as they are stored: each has a line feed after it.
void AppendAddresses(std::string& value, const std::vector<std::string>& addresses);
std::vector<std::string> ReadAddresses(std::string_view bytes);

class LocalRecords {
 public:
  using Heard = std::map<NodeId, HeardOfNode>;

  // `store` outlives it.
  explicit LocalRecords(kv::Store& store) : store_(store) {}

  LocalRecords(const LocalRecords&) = delete;
  LocalRecords& operator=(const LocalRecords&) = delete;

  // Reads everything. The first call. kCorruption.
  Status Load();

  const std::optional<NodeIdentity>& identity() const { return identity_; }
  // Durable when it returns. Before other threads use this object.
  Status SaveIdentity(const NodeIdentity& identity);
  // The same for the first node of a new cluster.
  Status SaveFirstNode(std::uint64_t incarnation, env::Random& random);
  // The incarnation with which a node without an identity joins: that of an earlier attempt, else `random`. Durable when
  // it returns.
  Result<std::uint64_t> ChooseIncarnation(std::uint64_t random);

  // Returns the id under which the data of `partition` is stored.
  StorageId StoredAs(PartitionId partition) const;
  // Returns an id that no data of this partition ever had.
  StorageId StorageIdOfNextCopy(PartitionId partition) const;
  // From now on the data is that under `storage_id`. Durable when it returns.
  enum class Old : std::uint8_t { kUnused, kSetAside };  // What becomes of the data before.
  Status Switch(PartitionId partition, StorageId storage_id, Old old);

  // Returns the former replicas whose data is kept.
  std::vector<StorageId> SetAside() const;
  // Durable when it returns.
  Status SaveSetAside(StorageId storage_id);
  // It is gone. The next start removes what is left.
  Status DropSetAside(StorageId storage_id);

  // Those of them that a recovery did not choose, with the names that they had. Only a person discards them.
  std::map<StorageId, std::string> Unchosen() const;
  std::optional<std::string> FindUnchosen(StorageId storage_id) const;
  // If `storage_id` is in use, its partition gets the next one. Durable when it returns.
  Status SaveUnchosen(StorageId storage_id);

  // The groups whose chosen replica was here, until they are known to serve what the plan has promised.
  std::map<PartitionId, PlannedGroup> planned() const;
  // Unsynced. Nothing removes the record.
  Status SavePlanned(PartitionId partition, const std::optional<PlannedGroup>& group);

  // Only until the first start after a recovery has prepared the node: the least id that the catalog may assign, or 0 if
  // another node sees to that.
  Result<std::optional<PartitionId>> ReadFirstStart() const;
  Status ForgetFirstStart();  // Durable when it returns.

  // This node has not caught up since it joined (readiness/readiness.h). Unsynced: write it before the identity.
  Result<bool> IsArriving() const;
  Status SaveArriving(const NodeIdentity& identity);
  Status ForgetArriving();

  // The voters have overruled this node (liveness/rollback_fencing.h). A recovery ends that.
  Result<bool> IsFencedLearner() const;
  Status SaveFencedLearner();  // Durable when it returns.

  // Only if this node was recovered, and has not finished that since.
  const std::optional<RecoveryRest>& recovery() const { return recovery_; }
  // Durable when it returns. Before other threads use this object.
  Status ForgetRecovery();

  // Only from when this node is to become another one until the cluster has removed the former one.
  std::optional<Rejoining> rejoining() const;
  // Durable when they return. The last one before other threads use this object: the node is `identity` now, and the
  // data under `storage_ids` is set aside, each with the id that replaces it.
  Status SaveRejoining(const Rejoining& joining);
  Status ForgetRejoining();
  Status SaveRejoined(const NodeIdentity& identity,
                      const std::map<StorageId, StorageId>& storage_ids);

  // How much the objects of large replicas take on this disk, as they were measured last (ReplicaSizes).
  using Sizes = std::map<PartitionId, std::uint64_t>;
  std::uint64_t SizeOf(PartitionId partition) const;        // 0 without a record.
  std::uint64_t SharedSizeOf(PartitionId partition) const;  // ReplicaSize::shared
  std::uint64_t SumOfSizes() const;
  // The next partition that has a size.
  std::optional<PartitionId> FindSizeAfter(PartitionId partition) const;
  // Unsynced. 0 removes the record.
  Status SaveSize(PartitionId partition, std::uint64_t bytes, std::uint64_t shared = 0);

  // The data under `storage_id` was fenced when it had applied so much. The record means nothing once it has applied more.
  // Unsynced. Without `applied` it is removed.
  Status SaveFence(StorageId storage_id, std::optional<Lsn> applied);
  Result<bool> IsFenced(StorageId storage_id, Lsn applied) const;

  Result<MarkRecord> ReadMarks() const;
  Status SaveMarks(const MarkRecord& marks, kv::WriteOptions options);

  // For StaleReads: times since 1970, by node. Unsynced.
  using Contacts = std::map<NodeId, std::chrono::seconds>;
  Result<Contacts> ReadContacts() const;
  Status SaveContacts(const Contacts& contacts);

  // For RollbackDetector. As Load() found them.
  const Heard& heard() const { return heard_; }
  std::optional<std::uint64_t> begun_at() const { return begun_at_; }
  // Unsynced.
  Status SaveHeard(const Heard& heard);
  static void PutHeard(const Heard& heard, kv::WriteBatch& batch);
  // Synced. Nothing: there is no such record any more.
  Status SaveBegin(std::optional<std::uint64_t> begun_at);

  // Adds to `batch` that this node belongs to another cluster from now on, and what is left to do.
  // What other nodes of the former cluster said of themselves is forgotten, and so is an earlier plan.
  static void PutRecovery(const NodeIdentity& identity, const RecoveryRest& rest,
                          kv::WriteBatch& batch);
  // Adds to `batch` that the data of `partition` is under `storage_id`, as Switch() does.
  static void PutStorageId(PartitionId partition, StorageId storage_id, kv::WriteBatch& batch);
  // The same with data that was set aside.
  static void PutBack(PartitionId partition, StorageId storage_id, kv::WriteBatch& batch);
  // The data under `storage_id` stays until the group has all its replicas again.
  static void PutSetAside(StorageId storage_id, kv::WriteBatch& batch);

  // The data under `storage_id` stays until a person discards it.
  static void PutUnchosen(StorageId storage_id, const std::string& name, kv::WriteBatch& batch);
  static void PutPlanned(PartitionId partition, const PlannedGroup& group, kv::WriteBatch& batch);
  static void PutFirstStart(PartitionId next_partition, kv::WriteBatch& batch);

  // Of the InventoryRecord of the data under `storage_id`.
  static std::string InventoryKey(StorageId storage_id);

 private:
  Status LoadWrites();
  Status LoadUnchosen() QUORATE_REQUIRES(mutex_);
  Status LoadPlanned() QUORATE_REQUIRES(mutex_);
  Status LoadSizes() QUORATE_REQUIRES(mutex_);

  kv::Store& store_;
  std::optional<NodeIdentity> identity_;
  std::optional<RecoveryRest> recovery_;
  Heard heard_;
  std::optional<std::uint64_t> begun_at_;

  mutable Mutex mutex_;  // Guards what follows.
  std::optional<Rejoining> rejoining_ QUORATE_GUARDED_BY(mutex_);
  std::set<StorageId> set_aside_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, StorageId> storage_ids_
      QUORATE_GUARDED_BY(mutex_);  // The partitions that were copied.
  std::map<StorageId, std::string> unchosen_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, PlannedGroup> planned_ QUORATE_GUARDED_BY(mutex_);
  Sizes sizes_ QUORATE_GUARDED_BY(mutex_);
  Sizes shared_sizes_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t sum_of_sizes_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
