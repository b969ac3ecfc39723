// Reads the arguments of this module's programs.
#pragma once

#include <charconv>
#include <initializer_list>
#include <string_view>
#include <system_error>
#include <utility>

namespace quorate::sim {

template <class Number>
bool ParseNumber(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

// `flags` take no value and are set. `parse_option(name, value)` returns whether it knows the others. Returns false if
// an argument is wrong.
template <class ParseOption>
bool ReadArguments(int argc, char** argv,
                   std::initializer_list<std::pair<std::string_view, bool*>> flags,
                   const ParseOption& parse_option) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    bool is_flag = false;
    for (const auto& [flag, value] : flags) {
      if (name == flag) {
        *value = is_flag = true;
      }
    }
    if (!is_flag && (i + 1 == argc || !parse_option(name, std::string_view(argv[++i])))) {
      return false;
    }
  }
  return true;
}

}  // namespace quorate::sim
