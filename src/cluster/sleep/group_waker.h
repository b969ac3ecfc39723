// GroupWaker wakes the sleeping groups whose members no longer fit the nodes, a few at a time. It looks at each
// closed replica once for each change of the nodes, and again at those that were closed while this node led them.
// Groups that only lack a read replica have a queue of their own, so that a slow link delays no repair.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/placement/placement.h"

namespace quorate::cluster {

// How many groups of a node may change their members at once. Copying takes its time, and they stay open meanwhile. Most of
// the `open_max` places remain for clients.
int CountUnfinishedMax(std::size_t open_max);

class GroupWaker {
 public:
  // All outlive it.
  struct Deps {
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    Repositories& repositories;
    const NodeRoles& roles;
    Placement& placement;
    std::size_t open_max;  // NodeOptions::open_partitions_max
  };
  explicit GroupWaker(const Deps& deps) : deps_(deps) {}

  // Twice a second, on the thread of Placement::PlaceMembers(). Blocks.
  void Poll();
  // A read replica may have to take or drop the repository. Any thread.
  void NoteRenamed(PartitionId partition);

 private:
  GroupPlan PlanClosed(PartitionId partition) const;
  void ForgetStarted();
  void FollowRenames();
  void WakeUnfed();
  void WakeIfUnfit(PartitionId partition, int& space);

  const Deps deps_;
  NodesForReplicas nodes_;  // The next two hold for them.
  std::string seen_up_to_;  // In the order of names.
  bool seen_all_ = false;
  std::uint64_t closings_ = 0;    // The cursor for Repositories::ClosedSince().
  std::set<PartitionId> closed_;  // Not looked at since.
  std::set<PartitionId> unfed_;   // They sleep without a read replica that should hold them.
  // Woken here, and without a leader so far. The value is the number of polls since.
  std::map<PartitionId, int> starting_;

  Mutex mutex_;
  std::set<PartitionId> renamed_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
