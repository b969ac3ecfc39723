// Deliberate bugs that simulation runs must notice.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "sim/cluster/simulate.h"

namespace quorate::sim {

struct ClusterBug {
  std::string_view name;
  std::string_view what;
  std::uint64_t seeds;  // From 1 on: one of them notices it.
  // Once, before the simulation run. Also changes what all nodes of this process share.
  void (*inject)(ClusterRunOptions& options);
};

std::span<const ClusterBug> ClusterBugs();
const ClusterBug* FindClusterBug(std::string_view name);

}  // namespace quorate::sim
