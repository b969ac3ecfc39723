// GroupWaker wakes the sleeping groups whose members no longer fit the nodes, a few at a time. It looks at each
// closed replica once for each change of the nodes, and again at those that were closed while this node led them.
// Groups that only lack a read replica have a queue of their own, so that a slow link delays no repair.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/placement/placement.h"
#include "cluster/scanner/replica_queue.h"

namespace quorate::cluster {

// How many groups of a node may change their members at once. Copying takes its time, and they stay open meanwhile. Most of
// the `open_max` places remain for clients.
int CountUnfinishedMax(std::size_t open_max);

class GroupWaker {
 public:
  // All outlive it.
  struct Deps {
    const NodeStores& stores;
    const PartitionRegistry& registry;
    const NodeRoles& roles;
    const Placement& placement;
    const ReplicaQueue::Deps& queues;
    std::size_t open_max;  // NodeOptions::open_partitions_max
  };
  explicit GroupWaker(const Deps& deps);

  // Twice a second, on one thread. Blocks.
  void Poll();
  // A read replica may have to take or drop the repository. Any thread.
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
  NodesForReplicas nodes_ QUORATE_GUARDED_BY(mutex_);  // As of the last pass.
  ReplicaQueue unfit_;
  ReplicaQueue unfed_;   // The groups sleep without a read replica that should hold them.
  ReplicaQueue closed_;  // The groups wait here for all nodes to answer, and then enter unfit_.
};

}  // namespace quorate::cluster
