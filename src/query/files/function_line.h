// Chooses the line that the header of a hunk quotes, as Git's diff drivers do.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace quorate::query {

// Returns the part of `line` to quote, or nothing if the line begins no function. `line` has no line end.
using FunctionRule = std::optional<std::string_view> (*)(std::string_view line);

// `driver` is the value of the attribute diff, or empty. Null: only Git has the rule of this driver.
FunctionRule FindFunctionRule(std::string_view driver);

// Finds the lines for the hunks of one file, and reads the file once.
class FunctionLines {
 public:
  // `content` is the old file, and outlives this object.
  FunctionLines(std::string_view content, FunctionRule rule) : rest_(content), rule_(rule) {}

  // What to quote for a hunk that follows the first `lines` lines. REQUIRES: the numbers do not decrease.
  std::string_view Before(std::size_t lines);

 private:
  std::string_view rest_;
  const FunctionRule rule_;
  std::size_t passed_ = 0;
  std::string_view last_;
};

}  // namespace quorate::query
