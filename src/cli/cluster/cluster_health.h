// The command `quorate cluster health`. It prints the server's verdict and conditions.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

struct HealthArguments {
  std::chrono::seconds wait{0};  // For a good answer.
  std::uint64_t stop = 0;        // Asks only whether this node may be stopped; 0: none.
  bool json = false;
};

// Ok: the cluster is healthy, or the node may be stopped. Otherwise the error has the first reason.
Status ClusterHealth(ApiClient& client, const HealthArguments& arguments);

}  // namespace quorate::cli
