// Small steps for parsers of text.
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

namespace quorate {

// Removes the first line from `text`, and returns it without its end.
inline std::string_view TakeLine(std::string_view& text, char end = '\n') {
  const std::string_view line = text.substr(0, text.find(end));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

// Returns nullopt unless all of `text` is a number that fits the type.
template <class Number>
std::optional<Number> ParseNumber(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                  : std::nullopt;
}

}  // namespace quorate
