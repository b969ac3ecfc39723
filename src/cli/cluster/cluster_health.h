// The command `quorate cluster health`. It validates the answer to GET /api/v1/cluster, and the result of a recovery.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct HealthArguments {
  std::chrono::seconds wait{0};  // For a good answer.
  std::uint64_t stop = 0;        // Asks only whether this node may be stopped; 0: none.
};

// Ok: the cluster is healthy, or the node may be stopped. Otherwise the error has the first reason.
Status ClusterHealth(ApiClient& client, const HealthArguments& arguments);

// Why a partition of the status needs attention; empty if it does not.
std::string TroubleOf(const Json& partition);
// Why the cluster is not healthy, one phrase each.
std::vector<std::string> FindTroubles(const Json& status);

}  // namespace quorate::cli
