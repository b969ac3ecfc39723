// When tokens and sessions end, and when their records may be removed.
//
// They end by the plain reading of the clock. That is undone when a wrong clock is corrected. A removal is not, so it
// needs a clock that is not in doubt.
#pragma once

#include <chrono>
#include <cstdint>

#include "access/records.h"
#include "base/result.h"
#include "env/wall_clock.h"

namespace quorate::access {

inline bool HasExpired(const Token& token, std::int64_t now_unix) {
  return token.expires_unix != 0 && token.expires_unix <= now_unix;
}

// Records that had expired at this time may be removed. It is 0 while the clock is in doubt. A smaller jump raises no doubt,
// so the time lies that far back.
inline std::int64_t FindSurelyEnded(const env::WallClock& clock) {
  const Result<std::chrono::microseconds> cutoff = clock.Cutoff(env::WallClock::kJumpMax);
  return cutoff ? *cutoff / std::chrono::seconds(1) : 0;
}

// A day after tomorrow was noted under a wrong clock.
inline bool IsNewDayOfUse(const Token& token, std::int64_t today) {
  return token.used_day < today || token.used_day > today + 1;
}

}  // namespace quorate::access
