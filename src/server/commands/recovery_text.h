// The plan of a recovery, as a person reads it.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/recovery/recovery.h"

namespace quorate::server {

// "1, 2", or "none".
std::string ListNodeIds(const std::vector<NodeId>& nodes);

// The histories among which a person chooses. Once all are chosen, also what is kept, lost and set aside.
void PrintRecoveryPlan(const cluster::RecoveryPlan& plan);

}  // namespace quorate::server
