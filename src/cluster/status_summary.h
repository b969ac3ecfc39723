// These pure functions check partitions, and shorten the description of a cluster without changing its conditions.
#pragma once

#include <cstddef>
#include <set>

#include "cluster/common/descriptions.h"

namespace quorate::cluster {

// All partitions that fail this check share one Condition.
struct PartitionCheck {
  const char* code;
  Severity severity;
  const char* phrase;  // The phrase follows "NAME has".
  const char* remedy;
  bool (*fails)(const PartitionDescription& partition);
};

// Returns the first check that the partition fails, or null. REQUIRES: AddReplicas() was called.
const PartitionCheck* FindFailedCheck(const PartitionDescription& partition);
// Returns a number that is equal for partitions with the same FindFailedCheck().
unsigned KindOfCondition(const PartitionDescription& partition);
bool Lags(const ReplicaDescription& replica);
// Returns the partitions whose replica on the node is fenced or damaged.
std::set<PartitionId> ListBroken(const NodeDescription& node);

// Merges partitions that are alike into the first of them (PartitionDescription::count). It leaves alone the first
// `listed` of each kind, and those that are damaged, copied or moved.
void MergeAlike(std::size_t listed, ClusterDescription& cluster);

}  // namespace quorate::cluster
