// Whether the data will fit after `cluster remove-node` or `cluster replicas`.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

// 0 stands for no change.
struct RoomQuestion {
  std::uint64_t without = 0;  // A node.
  std::uint64_t replicas = 0;
};

// For --dry-run. Fails unless all was checked, and fits.
Status CheckRoom(ApiClient& client, const RoomQuestion& question);
// Before the change. Prints a warning if the data is known not to fit.
void WarnOfRoom(ApiClient& client, const RoomQuestion& question);

}  // namespace quorate::cli
