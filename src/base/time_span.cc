#include "base/time_span.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

namespace quorate {
namespace {

struct TimeUnit {
  std::string_view name;
  std::int64_t seconds;
};
constexpr std::array<TimeUnit, 4> kTimeUnits = {
    {{"day", 86'400}, {"hour", 3600}, {"minute", 60}, {"second", 1}}};

Result<std::chrono::seconds> ParseWithUnits(std::string_view text, std::span<const TimeUnit> units,
                                            std::string_view examples) {
  constexpr int kCountMax = 100'000;
  int count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  const std::string_view letter = text.substr(static_cast<std::size_t>(end - text.data()));
  const auto unit =
      std::ranges::find(units, letter, [](const TimeUnit& one) { return one.name.substr(0, 1); });
  if (error != std::errc() || count <= 0 || count > kCountMax || unit == units.end()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' is not a time such as {}", text, examples));
  }
  return std::chrono::seconds(unit->seconds * count);
}

}  // namespace

Result<std::chrono::seconds> ParseTimeSpan(std::string_view text) {
  return ParseWithUnits(text, std::span(kTimeUnits).first(2), "90d or 12h");
}

Result<std::chrono::seconds> ParseShortTimeSpan(std::string_view text) {
  return ParseWithUnits(text, kTimeUnits, "30s, 5m, 12h or 2d");
}

std::string DescribeTimeSpan(std::chrono::seconds span) {
  for (const TimeUnit& unit : kTimeUnits) {
    if (span.count() >= 2 * unit.seconds) {
      return fmt::format("{} {}s", 1 + (span.count() - 1) / unit.seconds, unit.name);
    }
  }
  return "1 second";
}

}  // namespace quorate
