// Output of the commands. Names, values and messages come from other users, and must not move the
// cursor, change the terminal or forge a line.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/utf8.h"

namespace quorate::cli {

// Replaces control characters, also line ends, with \xNN.
inline std::string EscapeControls(std::string_view text) {
  return VisibleText(text, text.size());
}

// "1 repository", "2 repositories".
inline std::string Quantity(std::uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

// Writes JSON text without raw control characters in its strings. Its value stays the same.
std::string EscapeControlsInJson(std::string_view json);

// For a value that scripts read back, such as a file: exact in a pipe. On a terminal only its tabs
// and line ends stay.
void PrintData(std::string_view data);

template <class T>
auto EscapeArgument(const T& value) {
  if constexpr (std::is_arithmetic_v<T>) {
    return value;
  } else {
    return EscapeControls(fmt::to_string(value));
  }
}

// As fmt::print(), but escapes the control characters of all arguments.
template <class... Arguments>
void Print(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  fmt::print(fmt::runtime(fmt::string_view(format)),
             EscapeArgument(std::forward<Arguments>(arguments))...);
}

}  // namespace quorate::cli
