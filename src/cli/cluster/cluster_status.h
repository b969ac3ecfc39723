// The command `quorate cluster status`.
#pragma once

#include <chrono>
#include <string>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

// Without `all`, the text of a large cluster lists only the partitions that have a condition.
Status ClusterStatus(ApiClient& client, bool json, bool all);
// The lines of `cluster status` about the cluster version, from the answer to GET /api/v1/cluster.
std::string DescribeVersion(const Json& status);
// Returns the line of `cluster status` about the oldest check of packs.
std::string DescribeScrubbing(const Json& status, std::chrono::system_clock::time_point now);
// The sentence of `cluster status` about the member "archive" of the status.
std::string DescribeArchive(const Json& archive);

}  // namespace quorate::cli
