// ReplicaProvisioner gives this node the replicas that other nodes expect of it.
//
// Replicas begin with a message: a member of a group writes to a replica that is closed here, or that
// does not exist yet. The provisioner then opens it, creates it as one of the group's first, or copies its
// state from the sender. It also replaces replicas that lack entries which the others have dropped.
//
//   message for ──► open                      its data is here
//   a replica      create, open               the catalog names it among the first members
//   that is not    copy, install, open        otherwise
//   open
//
// A replica with data is never removed merely because of a message.
//
// Safe from any thread. Two copies run at once, on the pool for work that waits for other nodes. The
// others wait in order. Meanwhile replicas open on the storage pool.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/limited_pool.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_events.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/replication/checkpoint_copy.h"
#include "cluster/replication/rate_limiter.h"
#include "cluster/replication/replica_switch.h"
#include "cluster/repositories/repositories.h"
#include "peer/links.h"
#include "raft/transport.h"

namespace quorate::cluster {

class ReplicaProvisioner {
 public:
  // The referenced objects must outlive the ReplicaProvisioner.
  struct Deps {
    const NodeEnv& env;
    std::shared_ptr<const NodeStores> stores;
    DataDirectory& data;
    LocalRecords& records;
    Catalog& catalog;
    Repositories& repositories;
    peer::Links& links;
    const PartitionRegistry& registry;
    const DiskGuard& guard;
    LaggingReplicas& lagging;
    NodeEvents& events;
    std::uint64_t copy_bytes_per_second;  // See NodeOptions.
  };

  explicit ReplicaProvisioner(Deps deps);

  ReplicaProvisioner(const ReplicaProvisioner&) = delete;
  ReplicaProvisioner& operator=(const ReplicaProvisioner&) = delete;

  // Handles a message for a replica that is not open on this node. The replica gets the message
  // once it is open, unless it has to be copied first.
  void Wanted(raft::Message message);
  // Replaces an open replica that lacks entries which `leader` has dropped.
  void Behind(PartitionId partition, ReplicaId leader);
  // Replaces a damaged replica with a copy of the state of `source`. If the replica's log is
  // damaged too, `source` must be the leader.
  void Damaged(PartitionId partition, ReplicaId source, OldReplica if_log_is_intact);
  // Returns whether the replica is being opened or copied, or waits for another attempt.
  bool IsBusy(PartitionId partition) const;
  // Returns whether Damaged() would do nothing now, because the replica of a relative is being
  // replaced.
  bool AwaitsTurn(PartitionId partition) const;
  // Returns whether the replica has just been copied, so that copies of its relatives may still
  // come and link its packs.
  bool ExpectsRelativesOf(PartitionId partition) const;
  // Creates this node's replica of a new group whose catalog record names it among the first
  // members. Blocks for a synced write. `done` runs when the replica is open.
  void Bootstrap(const CatalogRecord& record, Callback<Status> done);

  std::vector<TransferDescription> Transfers() const;

  // Ends the running copies. Blocks.
  void Stop();

 private:
  using Old = OldReplica;
  struct Request {
    NodeId by;
    bool urgent = false;  // True if the replica exists, so that its group may count on it.
  };

  // Runs on the storage pool. Returns the copy that has to be made next, if any.
  using Work = std::function<std::function<void()>()>;
  void Start(PartitionId partition, Request request, Work work);
  void End(PartitionId partition);
  std::function<void()> Open(const raft::Message& message);
  void HoldIfVoteRequest(const raft::Message& message);
  void DeliverHeld(PartitionId partition);
  void CopyAndInstall(PartitionId partition, ReplicaId replica, NodeId from, Old old);
  void Reopen(PartitionId partition);
  Result<CopiedState> CopyIntact(PartitionId partition, StorageId storage_id, ReplicaId replica,
                                 NodeId from, Old old);
  // Delays the next attempt of a copy that would fail again in the same way.
  void Pause(PartitionId partition);
  bool IsPaused(PartitionId partition);
  Result<CopiedState> Copy(PartitionId partition, StorageId storage_id, NodeId from, Old old);
  bool CopiesRelativeOf(PartitionId partition, bool is_urgent) const QUORATE_REQUIRES(mutex_);
  bool TakeTurnOfFamily(PartitionId partition, NodeId from);
  void ExpectRelativesOf(PartitionId partition);
  std::vector<std::string> ListFoldersToLink(PartitionId partition) const;
  bool HasBetterSource(PartitionId partition, NodeId from) const;
  bool IsCancelled(PartitionId partition) const;
  void KeepPace(PartitionId partition, std::size_t bytes);
  Status CheckSpace(PartitionId partition);
  Status Replace(const ReplicaSwitch& change);
  Status CarryPacks(StorageId before, StorageId storage_id,
                    const std::vector<objects::NamedPack>& packs);
  bool HasIntactLog(StorageId storage_id) const;
  StorageId StorageIdForCopy(PartitionId partition) const;

  const Deps deps_;
  LimitedPool openings_;
  LimitedPool copies_;
  RateLimiter pace_{deps_.copy_bytes_per_second};
  std::atomic<bool> stopping_{false};

  mutable Mutex mutex_;  // Guards the members below.
  ConditionVariable ended_;
  // The requests for votes that have arrived before their replica was created. When the queue is
  // full, the oldest are dropped.
  std::deque<raft::Message> held_ QUORATE_GUARDED_BY(mutex_);
  // The replicas that are being opened or copied. `by` is the node that has asked last.
  std::map<PartitionId, Request> busy_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, TransferDescription> transfers_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::chrono::nanoseconds> paused_until_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::chrono::nanoseconds> expected_until_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
