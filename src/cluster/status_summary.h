// Shortens the description of a cluster without changing any verdict about it. Pure.
#pragma once

#include <cstddef>

#include "cluster/common/descriptions.h"

namespace quorate::cluster {

// Equal for partitions that have the same troubles. REQUIRES: AddReplicas() was called.
unsigned KindOfTrouble(const PartitionDescription& partition);

// Merges partitions that are alike into the first of them (PartitionDescription::count). It leaves alone the first
// `listed` of each kind, and those that are damaged, copied or moved.
void MergeAlike(std::size_t listed, ClusterDescription& cluster);

}  // namespace quorate::cluster
