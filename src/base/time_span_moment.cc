// ParseMoment() has a file of its own, so that quorate-ssh does not load Abseil's libraries for time.
#include <absl/time/civil_time.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/time_span.h"

namespace quorate {

Result<std::int64_t> ParseMoment(std::string_view text, std::int64_t now) {
  if (const Result<std::chrono::seconds> span = ParseTimeSpan(text)) {
    return now - span->count();
  }
  constexpr std::string_view kForm = "YYYY-MM-DDThh:mm:ss";
  std::string whole(text.ends_with('Z') ? text.substr(0, text.size() - 1) : text);
  std::ranges::replace(whole, ' ', 'T');
  whole += whole.size() < kForm.size() ? ":00" : "";
  // Abseil also takes numbers that were cut short, such as the year 26.
  absl::CivilSecond moment;
  if (whole.size() != kForm.size() || !absl::ParseCivilTime(whole, &moment) ||
      absl::FormatCivilTime(moment) != whole) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("'{}' is not a time such as '2026-12-31 23:59' (in UTC) or 12h", text));
  }
  return moment - absl::CivilSecond(1970);
}

}  // namespace quorate
