// InventoryAudit compares the files of all replicas of this node with their inventories: after each start, and then daily
// or with each pass of scrubbing. It reads no pack, and wakes no group.
//
// It opens only a replica that differs, has a damaged derived index, or has no verified inventory yet. The open replica
// reports its damage itself (Finding).
//
// The threading rules of ReplicaQueue apply.
#pragma once

#include "cluster/common/node_env.h"
#include "cluster/common/repository.h"
#include "cluster/disk/data_directory.h"
#include "cluster/scanner/replica_queue.h"

namespace quorate::cluster {

// Checks the connectivity of the replica, and marks its inventory as verified. Fails like
// objects::ObjectStore::CheckConnectivity().
Status VerifyInventory(Repository& repository, const env::Cancelled& cancelled);

class InventoryAudit {
 public:
  // The referenced objects must outlive the InventoryAudit.
  InventoryAudit(const ReplicaQueue::Deps& queues, const NodeEnv& env, const DataDirectory& data);

  // One run of the queue examines one replica, and may take minutes.
  ReplicaQueue& queue() { return queue_; }
  const ReplicaQueue& queue() const { return queue_; }

 private:
  Delay FindDue(const ScannedReplica& replica) const;
  Status Examine(PartitionId partition, const env::Cancelled& cancelled);

  const NodeEnv& env_;
  const DataDirectory& data_;
  ReplicaQueue queue_;
};

}  // namespace quorate::cluster
