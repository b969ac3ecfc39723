// When tokens and sessions end, and when their records may be removed.
//
// They end by the plain reading of the clock. That is undone when a wrong clock is corrected. A removal is not, so the
// clock alone never causes one: an expired record goes only when so many others end later.
#pragma once

#include <cstddef>
#include <cstdint>

#include "access/records.h"

namespace quorate::access {

inline constexpr std::size_t kExpiredSessionsKept = 1000;

inline bool HasExpired(const Token& token, std::int64_t now_unix) {
  return token.expires_unix != 0 && token.expires_unix <= now_unix;
}

// A day after tomorrow was noted under a wrong clock.
inline bool IsNewDayOfUse(const Token& token, std::int64_t today) {
  return token.used_day < today || token.used_day > today + 1;
}

}  // namespace quorate::access
