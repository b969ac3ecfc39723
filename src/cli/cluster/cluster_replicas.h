// The command `quorate cluster replicas`.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

// Sets the number, and does not wait for the repositories. With 0 it shows the number.
Status ClusterReplicas(ApiClient& client, std::uint64_t replicas);
// Two lines: the number and how far the repositories have followed it, and the failures that they survive.
void PrintReplicas(const Json& status);

}  // namespace quorate::cli
