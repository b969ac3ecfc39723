// How servers and their clients mark an answer that was given without a majority.
#pragma once

#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/time_span.h"

namespace quorate {

// Its value is the age in seconds.
inline constexpr std::string_view kStaleHeader = "Quorate-Stale";

inline std::optional<std::chrono::seconds> ParseStaleAge(std::string_view value) {
  std::uint32_t age = 0;
  const bool is_number =
      std::from_chars(value.data(), value.data() + value.size(), age).ec == std::errc();
  return is_number ? std::optional(std::chrono::seconds(age)) : std::nullopt;
}

// A line for people.
inline std::string StaleWarning(std::chrono::seconds age) {
  return "warning: this data may be stale: the server has had no majority for " +
         DescribeTimeSpan(age) + "\n";
}

}  // namespace quorate
