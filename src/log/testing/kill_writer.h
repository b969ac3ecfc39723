// The data that the killed process writes and the test expects.
#pragma once

#include <string>

#include "base/ids.h"

namespace quorate::log {

inline constexpr std::uint64_t kKillPartitions = 4;

inline std::string KillPayload(StorageId storage_id, Lsn lsn) {
  return std::string(1 + (storage_id.value * 31 + lsn.value * 7) % 3000,
                     static_cast<char>('a' + lsn.value % 26));
}

}  // namespace quorate::log
