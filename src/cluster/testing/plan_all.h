// Plans one round of balancing that looks at all groups, while no move is under way.
#pragma once

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "cluster/placement/balance_plan.h"

namespace quorate::cluster {

inline std::vector<ReplicaMove> PlanForAll(const Groups& groups, std::vector<BalancedNode> nodes,
                                           std::size_t replicas,
                                           std::set<PartitionId> staying = {}) {
  GroupTable table;
  BalanceRound round{.nodes = std::move(nodes),
                     .replicas = replicas,
                     .staying = std::move(staying),
                     .moves_max = 150};
  for (const auto& [partition, group] : groups) {
    table.Put(group);
    round.candidates.insert(partition);
  }
  return PlanReplicaMoves(table, round).moves;
}

}  // namespace quorate::cluster
