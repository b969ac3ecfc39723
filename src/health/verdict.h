// The verdict on a cluster: the member `health` of GET /api/v1/cluster (docs/openapi.yaml).
#pragma once

#include <functional>

#include "base/result.h"
#include "health/json_members.h"

namespace quorate::health {

// Returns the answer to GET /api/v1/cluster/recovery/result.
using AskForRecoveryResult = std::function<Result<Json>()>;

// Calls `ask` only if the status shows no trouble, and then fails if that does.
Result<Json> Judge(const Json& status, const AskForRecoveryResult& ask);

}  // namespace quorate::health
