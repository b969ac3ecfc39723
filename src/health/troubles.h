// What keeps a cluster from being healthy, by the answer to GET /api/v1/cluster. Each trouble is one phrase.
#pragma once

#include <string>
#include <vector>

#include "health/json_members.h"

namespace quorate::health {

// Why a partition of the status needs attention; empty if it does not.
std::string TroubleOf(const Json& partition);
std::vector<std::string> FindTroublesOfNode(const Json& node);
// Those of all nodes, of the archive and of the partitions.
std::vector<std::string> FindTroubles(const Json& status);
// By the answer to GET /api/v1/cluster/recovery/result.
std::vector<std::string> FindTroublesOfRecovery(const Json& result);

}  // namespace quorate::health
