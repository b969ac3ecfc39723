// Asks for the status of the cluster. health/status_json.h reads the answer.
#pragma once

#include "base/result.h"
#include "cli/common/answers.h"

namespace quorate::cli {

// Asks for the summary, in which one item of "partitions" may stand for many. An earlier release lists all.
Result<Json> FetchCluster(ApiClient& client);
// Also costs by the number of mirrors.
Result<Json> FetchClusterAndMirrors(ApiClient& client);
// Also has the member `health`, unless the node runs release 0.3.0 or an earlier one.
Result<Json> FetchClusterAndHealth(ApiClient& client);

}  // namespace quorate::cli
