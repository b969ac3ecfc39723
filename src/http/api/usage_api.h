// Which callers and repositories use the nodes now.
#pragma once

#include "base/result.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"

namespace quorate::http {

// From now on this node reports its usage to each node that asks.
void ShareUsage(const service::Services& services);

// GET /api/v1/cluster/top
Result<Json> ShowUsage(Request& request);

}  // namespace quorate::http
