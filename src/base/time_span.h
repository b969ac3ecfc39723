// Lengths of time as people write them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate {

// "90d" or "12h". kInvalidArgument: it is something else, or more than 100,000 of them.
Result<std::chrono::seconds> ParseTimeSpan(std::string_view text);
// The same, or "5m" or "30s".
Result<std::chrono::seconds> ParseShortTimeSpan(std::string_view text);
// "40 seconds", "5 minutes", "3 hours" or "2 days", rounded up.
std::string DescribeTimeSpan(std::chrono::seconds span);

// A moment in seconds since 1970: "2026-12-31 23:59" or with seconds, in UTC, or a span such as 12h: so long before
// `now`. kInvalidArgument.
Result<std::int64_t> ParseMoment(std::string_view text, std::int64_t now);

}  // namespace quorate
