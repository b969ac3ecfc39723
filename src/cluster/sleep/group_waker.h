// GroupWaker wakes the sleeping groups whose members no longer fit the nodes, a few at a time. It
// examines each closed replica once for each change of the nodes, and again examines the replicas
// that were closed while this node led them. Groups that only lack a read replica have a queue of
// their own, so that a slow link delays no repair.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/placement/placement.h"
#include "cluster/scanner/replica_queue.h"

namespace quorate::cluster {

// Returns how many groups of a node may change their members at once. The groups stay open during
// their copies, which take long, so most of the `open_max` places are left for clients.
int CountUnfinishedMax(std::size_t open_max);

class GroupWaker {
 public:
  // The referenced objects must outlive the GroupWaker.
  struct Deps {
    const NodeStores& stores;
    const PartitionRegistry& registry;
    const NodeRoles& roles;
    const Placement& placement;
    const ReplicaQueue::Deps& queues;
    std::size_t open_max;  // See NodeOptions::open_partitions_max.
  };
  explicit GroupWaker(const Deps& deps);

  // Must be called twice a second, on one thread. Blocks.
  void Poll();
  // Queues a renamed repository, because a read replica may have to take or drop it. Safe from any
  // thread.
  void NoteRenamed(PartitionId partition) { unfit_.Add(partition); }

 private:
  enum class Need : std::uint8_t { kNothing, kMembers, kReadReplica };

  Need FindNeed(const ScannedReplica& replica) const;
  Delay FindLedHere(const ScannedReplica& replica) const;
  Status WakeIfUnfit(PartitionId partition);
  bool IsStarting(PartitionId partition, std::chrono::nanoseconds open_for) const;
  int CountSlots() const;

  const Deps deps_;
  mutable Mutex mutex_;
  NodesForReplicas nodes_ QUORATE_GUARDED_BY(mutex_);  // The nodes as of the last pass.
  ReplicaQueue unfit_;
  // Queues the groups that sleep without a read replica that should hold them.
  ReplicaQueue unfed_;
  ReplicaQueue closed_;  // Holds closed groups until all nodes answer. They then enter unfit_.
};

}  // namespace quorate::cluster
