// JudgeTolerance() computes which failures a cluster would survive now.
//
// A voter counts only if its node takes pushes, and its replica is intact and current. A partition survives if one such
// voter reaches a majority of them.
#pragma once

#include <map>
#include <string>

#include "cluster/common/descriptions.h"

namespace quorate::health {

struct Tolerance {
  std::string sentence;  // It describes the failures of nodes, and of zones if there are several.
  // Each node that may not be stopped maps to the name of a partition that would not survive that.
  std::map<NodeId, std::string> needed_by{};
};

Tolerance JudgeTolerance(const cluster::ClusterDescription& cluster);

}  // namespace quorate::health
