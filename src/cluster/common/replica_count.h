// These constants are the numbers of voters that an administrator can choose for all groups.
// NodeTable::replicas() returns the chosen number.
#pragma once

#include <algorithm>
#include <cstddef>

namespace quorate::cluster {

// The default is also the smallest number of voters that survives a failure.
inline constexpr std::size_t kDefaultReplicas = 3;
inline constexpr std::size_t kReplicasMax = 5;

// Returns the number of voters of a group if `nodes` nodes are available for them. The result is
// never even, except for 0, because an even number would survive no more failures than one less.
constexpr std::size_t VotersFor(std::size_t nodes, std::size_t replicas) {
  const std::size_t odd = nodes % 2 == 0 && nodes > 0 ? nodes - 1 : nodes;
  return std::min(odd, replicas);
}

}  // namespace quorate::cluster
