// Spells a pattern and a text for RE2 or for regcomp(), so that both give the same answer.
//
// Pure. No function recurses.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "git/internal/pattern_syntax.h"

namespace quorate::git::internal {

struct Re2Pattern {
  // For the options posix_syntax, one_line, dot_nl and word_boundary.
  std::string text;
  // Its tokens, with counts written out. A match takes at most about this number of
  // steps for each byte of the text.
  std::size_t size = 0;
};
// Nothing: RE2 cannot express it, or its size is above `size_max`.
std::optional<Re2Pattern> PatternForRe2(const PatternTokens& tokens, std::size_t size_max);
std::string TextForRe2(std::string_view text);

// For the locale C.UTF-8, where glibc has no ranges beyond ASCII. They are written out.
inline constexpr std::size_t kListedCharactersMax = 100'000;
// Nothing: the brackets have more than kListedCharactersMax characters.
std::optional<std::string> PatternForRegcomp(const PatternTokens& tokens);
std::string TextForRegcomp(std::string_view text);

}  // namespace quorate::git::internal
