// Which failures the cluster would survive now, by the answer to GET /api/v1/cluster.
//
// A voter counts only if its node takes pushes, and its replica is intact and current. A partition survives if one such
// voter reaches a majority of them.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "health/json_members.h"

namespace quorate::health {

// Ok if every partition with a vote on this node survives without it.
Status CheckMayStop(const Json& status, std::uint64_t node);
// One line on the failures of nodes, and of zones if there are several.
std::string DescribeTolerance(const Json& status);

}  // namespace quorate::health
