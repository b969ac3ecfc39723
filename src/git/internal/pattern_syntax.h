// Reads POSIX extended regular expressions with GNU's extensions, as regcomp() of glibc does in the
// locale "C", except that a character is one of UTF-8. Classes such as [:alpha:] and \w have ASCII
// characters only.
//
// Pure. No function recurses.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace quorate::git::internal {

// Takes a character from the front of `text`, which is not empty. A byte that is not part of valid
// UTF-8 is a character of its own. It gets a code point from U+DC80 to U+DCFF, which valid text
// never has.
char32_t TakeCharacter(std::string_view& text);

struct PatternToken {
  enum class Kind : std::uint8_t { kSet, kOpen, kClose, kOr, kRepeat, kAnchor, kBackReference };
  using Range = std::pair<char32_t, char32_t>;  // First and last.

  Kind kind = Kind::kSet;
  // kSet: one character out of these ranges, or out of all others.
  std::vector<Range> ranges{};
  bool negated = false;
  // kRepeat.
  int min = 0;
  std::optional<int> max{};
  // kAnchor: one of ^ $ ` ' b B < >. kBackReference: the digit.
  char name = 0;
};
using PatternTokens = std::vector<PatternToken>;

// Nothing: `pattern` is empty or malformed. Does not check that a back-reference has its group.
std::optional<PatternTokens> ParsePattern(std::string_view pattern);

}  // namespace quorate::git::internal
