// LocalRecords stores what a node knows about itself, beside the partitions: its identity in the
// cluster, and the storage id of its replica of each partition.
//
// A copy that replaces a replica gets another StorageId, so that both can exist side by side until one small record
// switches from the old to the new one.
//
// docs/formats/data_directory.md describes the records. Safe from any thread. Writes block.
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
  std::string cluster;  // The cluster's id has 16 random bytes.
  NodeId node;
  std::uint64_t incarnation = 0;  // The incarnation is a random number.

  friend bool operator==(const NodeIdentity&, const NodeIdentity&) = default;
};

// RecoveryRest is the work that `quorate recover` has left to the next start.
struct RecoveryRest {
  std::vector<NodeId> abandoned;  // The catalog must list these nodes as removed.
  // The addresses of the other survivors, one of which has the catalog.
  std::vector<std::string> addresses;

  friend bool operator==(const RecoveryRest&, const RecoveryRest&) = default;
};

// A node that was started from an old copy of its disk becomes another node of its cluster
// (RollbackDetector). Rejoining records that change. The node has joined again once its identity
// has this `incarnation`.
struct Rejoining {
  std::vector<NodeId> before;          // The node's former ids, which must be removed.
  std::uint64_t incarnation = 0;       // The incarnation with which the node joins.
  std::vector<std::string> addresses;  // The addresses of other nodes.

  friend bool operator==(const Rejoining&, const Rejoining&) = default;
};

// PlannedGroup records what the plan of a recovery has promised for a group.
struct PlannedGroup {
  std::uint64_t identity = 0;
  // The position and the hash of the group's newest transaction.
  Lsn lsn{};
  std::uint32_t hash = 0;
  // How the result differs from the plan. The text is empty while the result has yet to be
  // compared.
  std::string difference{};

  friend bool operator==(const PlannedGroup&, const PlannedGroup&) = default;
};

// HeardOfNode records how far the data of another node was durable, as that node has reported it.
struct HeardOfNode {
  std::uint64_t run = 0;  // The process of that node that made the report.
  std::uint64_t synced = 0;

  friend bool operator==(const HeardOfNode&, const HeardOfNode&) = default;
};

// MarkRecord records which marks were durable on the node's other volumes (VolumeMarks).
struct MarkRecord {
  std::uint64_t incarnation = 0;
  std::uint64_t generation = 0;  // The generation is 0 if no marks were durable.
  std::set<StorageId> mounts{};  // The replicas whose folders have a mark.
};

// These two functions encode and decode the stored addresses of nodes. A line feed follows each
// address.
void AppendAddresses(std::string& value, const std::vector<std::string>& addresses);
std::vector<std::string> ReadAddresses(std::string_view bytes);

class LocalRecords {
 public:
  using Heard = std::map<NodeId, HeardOfNode>;

  // `store` outlives the LocalRecords.
  explicit LocalRecords(kv::Store& store) : store_(store) {}

  LocalRecords(const LocalRecords&) = delete;
  LocalRecords& operator=(const LocalRecords&) = delete;

  // Reads all records. It must be the first call. Fails with kCorruption if a record is damaged.
  Status Load();

  const std::optional<NodeIdentity>& identity() const { return identity_; }
  // Stores the identity durably. Call it before other threads use this object.
  Status SaveIdentity(const NodeIdentity& identity);
  // Works like SaveIdentity(), for the first node of a new cluster.
  Status SaveFirstNode(std::uint64_t incarnation, env::Random& random);
  // Returns the incarnation with which a node without an identity joins: that of an earlier
  // attempt, or else `random`. The choice is durable when this returns.
  Result<std::uint64_t> ChooseIncarnation(std::uint64_t random);

  // Returns the id under which the data of `partition` is stored.
  StorageId StoredAs(PartitionId partition) const;
  // Returns an id that no data of this partition ever had.
  StorageId StorageIdOfNextCopy(PartitionId partition) const;
  // Old selects what becomes of the data that Switch() replaces.
  enum class Old : std::uint8_t { kUnused, kSetAside };
  // Makes the data under `storage_id` the replica of `partition`. The switch is durable when this
  // returns.
  Status Switch(PartitionId partition, StorageId storage_id, Old old);

  // Returns the former replicas whose data is kept.
  std::vector<StorageId> SetAside() const;
  // Records durably that the data under `storage_id` is set aside.
  Status SaveSetAside(StorageId storage_id);
  // Forgets data that was set aside. The next start removes what is left of it.
  Status DropSetAside(StorageId storage_id);

  // Returns the replicas among SetAside() that a recovery did not choose, with the names that they
  // had. Only an administrator discards them.
  std::map<StorageId, std::string> Unchosen() const;
  std::optional<std::string> FindUnchosen(StorageId storage_id) const;
  // Records durably that a recovery did not choose `storage_id`. If that storage id is in use, its
  // partition gets the next one.
  Status SaveUnchosen(StorageId storage_id);

  // Returns the groups whose chosen replica was here, until they are known to serve what the plan
  // has promised.
  std::map<PartitionId, PlannedGroup> planned() const;
  // Stores the plan for a group, without a sync. nullopt removes the record.
  Status SavePlanned(PartitionId partition, const std::optional<PlannedGroup>& group);

  // Returns the least id that the catalog may assign, or 0 if another node raises the catalog's counter. The record
  // exists only until the first start after a recovery has prepared the node.
  Result<std::optional<PartitionId>> ReadFirstStart() const;
  Status ForgetFirstStart();  // The removal is durable when this returns.

  // These three functions read, write and remove the record that this node has not caught up since
  // it joined (readiness/readiness.h). The write is not synced, so make it before SaveIdentity().
  Result<bool> IsCatchingUp() const;
  Status SaveCatchingUp(const NodeIdentity& identity);
  Status ForgetCatchingUp();

  // Returns whether the voters have fenced this node (liveness/rollback_fencing.h). A recovery ends
  // the fencing.
  Result<bool> IsFencedLearner() const;
  Status SaveFencedLearner();  // The record is durable when this returns.

  // Returns a value only if this node was recovered, and has not finished the recovery since.
  const std::optional<RecoveryRest>& recovery() const { return recovery_; }
  // Removes the record of the recovery durably. Call it before other threads use this object.
  Status ForgetRecovery();

  // Returns a value from the decision that this node joins under a new id until the cluster has
  // removed its former id.
  std::optional<Rejoining> rejoining() const;
  // The next three writes are durable when they return. SaveRejoined() gives the node `identity`,
  // and sets aside the data under each key of `storage_ids`, whose value is the storage id that
  // replaces it. Call SaveRejoined() before other threads use this object.
  Status SaveRejoining(const Rejoining& joining);
  Status ForgetRejoining();
  Status SaveRejoined(const NodeIdentity& identity,
                      const std::map<StorageId, StorageId>& storage_ids);

  // Sizes has the bytes that the objects of each large replica take on this disk, as they were last
  // measured (ReplicaSizes).
  using Sizes = std::map<PartitionId, std::uint64_t>;
  std::uint64_t SizeOf(PartitionId partition) const;        // Returns 0 if there is no record.
  std::uint64_t SharedSizeOf(PartitionId partition) const;  // Returns ReplicaSize::shared.
  std::uint64_t SumOfSizes() const;
  // Returns the first partition after `partition` that has a recorded size.
  std::optional<PartitionId> FindSizeAfter(PartitionId partition) const;
  // Stores the size, without a sync. A size of 0 removes the record.
  Status SaveSize(PartitionId partition, std::uint64_t bytes, std::uint64_t shared = 0);

  // Records, without a sync, that the data under `storage_id` was fenced when it had applied the
  // entries up to `applied`. The record has no effect once the replica has applied more. nullopt
  // removes the record.
  Status SaveFence(StorageId storage_id, std::optional<Lsn> applied);
  Result<bool> IsFenced(StorageId storage_id, Lsn applied) const;

  Result<MarkRecord> ReadMarks() const;
  Status SaveMarks(const MarkRecord& marks, kv::WriteOptions options);

  // Contacts has a time since 1970 for each node, which StaleReads records. The write is not
  // synced.
  using Contacts = std::map<NodeId, std::chrono::seconds>;
  Result<Contacts> ReadContacts() const;
  Status SaveContacts(const Contacts& contacts);

  // The next two functions return the records of RollbackDetector, as Load() found them.
  const Heard& heard() const { return heard_; }
  std::optional<std::uint64_t> begun_at() const { return begun_at_; }
  // Stores what the other nodes have reported of their writes, without a sync.
  Status SaveHeard(const Heard& heard);
  static void PutHeard(const Heard& heard, kv::WriteBatch& batch);
  // Stores durably the write number at which this process began. nullopt removes the record.
  Status SaveBegin(std::optional<std::uint64_t> begun_at);

  // Adds to `batch` that this node belongs to another cluster from now on, and what is left to do.
  // The batch also erases the reports of the nodes of the former cluster, and an earlier plan.
  static void PutRecovery(const NodeIdentity& identity, const RecoveryRest& rest,
                          kv::WriteBatch& batch);
  // Adds to `batch` that the data of `partition` is under `storage_id`, as Switch() does.
  static void PutStorageId(PartitionId partition, StorageId storage_id, kv::WriteBatch& batch);
  // Works like PutStorageId(), for data that was set aside and is used again.
  static void PutBack(PartitionId partition, StorageId storage_id, kv::WriteBatch& batch);
  // Adds to `batch` that the data under `storage_id` stays until the group has all its replicas
  // again.
  static void PutSetAside(StorageId storage_id, kv::WriteBatch& batch);

  // Adds to `batch` that the data under `storage_id` stays until an administrator discards it.
  static void PutUnchosen(StorageId storage_id, const std::string& name, kv::WriteBatch& batch);
  static void PutPlanned(PartitionId partition, const PlannedGroup& group, kv::WriteBatch& batch);
  static void PutFirstStart(PartitionId next_partition, kv::WriteBatch& batch);

  // Returns the key of the InventoryRecord of the data under `storage_id`.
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

  mutable Mutex mutex_;  // The mutex guards the members below.
  std::optional<Rejoining> rejoining_ QUORATE_GUARDED_BY(mutex_);
  std::set<StorageId> set_aside_ QUORATE_GUARDED_BY(mutex_);
  // The storage ids of the partitions that were copied.
  std::map<PartitionId, StorageId> storage_ids_ QUORATE_GUARDED_BY(mutex_);
  std::map<StorageId, std::string> unchosen_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, PlannedGroup> planned_ QUORATE_GUARDED_BY(mutex_);
  Sizes sizes_ QUORATE_GUARDED_BY(mutex_);
  Sizes shared_sizes_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t sum_of_sizes_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
