// GroupWaker wakes the sleeping groups whose members no longer fit the nodes, a few at a time. It looks at each
// closed replica once for each change of the nodes, and again at those that were closed while this node led them.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/ids.h"
#include "cluster/placement/placement.h"

namespace quorate::cluster {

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
    const Placement& placement;
  };
  explicit GroupWaker(const Deps& deps) : deps_(deps) {}

  // Twice a second, on one thread. Blocks.
  void Poll();

 private:
  bool MayNeedChange(PartitionId partition, const NodesForReplicas& nodes) const;
  void WakeIfUnfit(PartitionId partition, int& space);

  const Deps deps_;
  NodesForReplicas nodes_;  // The next two hold for them.
  std::string seen_up_to_;  // In the order of names.
  bool seen_all_ = false;
  std::uint64_t closings_ = 0;    // The cursor for Repositories::ClosedSince().
  std::set<PartitionId> closed_;  // Not looked at since.
};

}  // namespace quorate::cluster
