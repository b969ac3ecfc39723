// Asks for the status of the cluster. health/status_json.h reads the answer.
#pragma once

#include "base/result.h"
#include "cli/common/answers.h"

namespace quorate::cli {

// Asks for the summary, in which one item of "partitions" may stand for many.
Result<Json> FetchCluster(ApiClient& client);
// Also costs by the number of mirrors.
Result<Json> FetchClusterAndMirrors(ApiClient& client);
// The answer also has the member `health`.
Result<Json> FetchClusterAndHealth(ApiClient& client);

}  // namespace quorate::cli
