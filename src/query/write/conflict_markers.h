// Resolves the conflicts of one file by taking one side of each, as GitLab's editor does.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::query {

struct ConflictLabels {
  std::string ours;  // What follows "<<<<<<< ".
  std::string theirs;
};
// Gets the numbers that the first line of a conflict would have in their file and in ours. Returns whether to take ours.
using ChooseSide = std::function<Result<bool>(std::size_t their_line, std::size_t our_line)>;

// Returns the lines that stay, with the line ends of the first one. kInvalidArgument: the markers are out of order.
// kInternal: a conflict has no end.
Result<std::string> TakeSides(std::string_view text, const ConflictLabels& labels,
                              bool ends_with_newline, const ChooseSide& choose);

}  // namespace quorate::query
