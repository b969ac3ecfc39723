// Matches the patterns of gitignore(5) and git-for-each-ref(1).
#pragma once

#include <string_view>

namespace quorate::query {

struct GlobOptions {
  bool paths = true;  // Only "**" as a whole component matches a slash.
  bool ignore_case = false;
};

// Takes time in proportion to the product of both lengths at worst. A malformed pattern matches nothing.
bool MatchesGlob(std::string_view pattern, std::string_view text, GlobOptions options = {});

// The part of a pattern before its first special character.
inline std::string_view LiteralPrefix(std::string_view pattern) {
  return pattern.substr(0, pattern.find_first_of("*?[\\"));
}
inline bool IsLiteral(std::string_view pattern) {
  return LiteralPrefix(pattern).size() == pattern.size();
}

}  // namespace quorate::query
