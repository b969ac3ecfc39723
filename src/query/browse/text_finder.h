// TextFinder finds a literal text or a pattern in UTF-8, in linear time. It knows the letter cases of Unicode.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace re2 {
class RE2;
}

namespace quorate::query {

class TextFinder {
 public:
  // kInvalidArgument: `wanted` is not one line of UTF-8 with at most 256 bytes.
  static Result<TextFinder> For(std::string_view wanted, bool match_case);
  // Takes a regular expression of RE2. A match lies within one line, and may be empty. kInvalidArgument: also if the
  // pattern is malformed or too complex.
  static Result<TextFinder> ForPattern(std::string_view pattern, bool match_case);

  // Returns a finder for texts in ASCII, of which each match of the pattern contains one in some letter case. Returns
  // nullopt if there are no such texts. REQUIRES: ForPattern() accepts the pattern.
  static std::optional<TextFinder> ForPartsOfPattern(std::string_view pattern);

  // An upper bound of the steps that a pattern needs for one byte of text.
  std::size_t StepsPerByte() const;

  // The first match, as a part of `text`.
  std::optional<std::string_view> FindIn(std::string_view text) const;

 private:
  explicit TextFinder(std::shared_ptr<const re2::RE2> pattern) : pattern_(std::move(pattern)) {}

  std::shared_ptr<const re2::RE2> pattern_;
};

}  // namespace quorate::query
