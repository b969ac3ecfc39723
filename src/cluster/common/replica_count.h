// The numbers of voters that an administrator can choose for all groups. NodeTable::replicas() has the chosen one.
#pragma once

#include <algorithm>
#include <cstddef>

namespace quorate::cluster {

inline constexpr std::size_t kDefaultReplicas = 3;  // Also the fewest that survive a failure.
inline constexpr std::size_t kReplicasMax = 5;

// The voters of a group that has so many nodes for them. An even number would survive no more failures than one less.
constexpr std::size_t VotersFor(std::size_t nodes, std::size_t replicas) {
  const std::size_t odd = nodes % 2 == 0 && nodes > 0 ? nodes - 1 : nodes;
  return std::min(odd, replicas);
}

}  // namespace quorate::cluster
