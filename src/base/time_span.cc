#include "base/time_span.h"

#include <fmt/format.h>

#include <charconv>

namespace quorate {

Result<std::chrono::seconds> ParseTimeSpan(std::string_view text) {
  constexpr int kCountMax = 100'000;
  int count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  const std::string_view unit = text.substr(static_cast<std::size_t>(end - text.data()));
  if (error != std::errc() || count <= 0 || count > kCountMax || (unit != "d" && unit != "h")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' is not a time such as 90d or 12h", text));
  }
  return std::chrono::seconds(std::chrono::hours(unit == "d" ? 24 * count : count));
}

Result<std::int64_t> ParseMoment(std::string_view text, std::int64_t now) {
  if (const Result<std::chrono::seconds> span = ParseTimeSpan(text)) {
    return now - span->count();
  }
  // The digits are at the same places in every form.
  constexpr std::string_view kForm = "0000-00-00 00:00:00";
  std::string padded(text.ends_with('Z') ? text.substr(0, text.size() - 1) : text);
  if (padded.size() == kForm.size() - 3) {
    padded += ":00";
  }
  bool good = padded.size() == kForm.size();
  for (std::size_t i = 0; good && i < kForm.size(); ++i) {
    const bool digit = padded[i] >= '0' && padded[i] <= '9';
    good = kForm[i] == '0' ? digit : padded[i] == kForm[i] || (kForm[i] == ' ' && padded[i] == 'T');
  }
  const auto part = [&padded](std::size_t at, std::size_t size) {
    int number = 0;
    std::from_chars(padded.data() + at, padded.data() + at + size, number);
    return number;
  };
  const std::chrono::year_month_day day =
      good ? std::chrono::year(part(0, 4)) / part(5, 2) / part(8, 2)
           : std::chrono::year_month_day();
  if (!good || !day.ok() || part(11, 2) > 23 || part(14, 2) > 59 || part(17, 2) > 59) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("'{}' is not a time such as '2026-12-31 23:59' (in UTC) or 12h", text));
  }
  const std::chrono::seconds time =
      std::chrono::sys_days(day).time_since_epoch() + std::chrono::hours(part(11, 2)) +
      std::chrono::minutes(part(14, 2)) + std::chrono::seconds(part(17, 2));
  return time.count();
}

}  // namespace quorate
