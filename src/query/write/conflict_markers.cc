#include "query/write/conflict_markers.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "query/common/repo.h"

namespace quorate::query {

Result<std::string> TakeSides(std::string_view text, const ConflictLabels& labels,
                              bool ends_with_newline, const ChooseSide& choose) {
  enum Part : std::size_t { kCommon, kOurs, kTheirs };
  // Each marker ends the part with its number.
  const std::array<std::string, 3> markers = {"<<<<<<< " + labels.ours,
                                              "=======", ">>>>>>> " + labels.theirs};
  std::size_t part = kCommon;
  std::size_t their_line = 1;
  std::size_t our_line = 1;
  // kCommon: none yet. Conflicts without a common line between them count as one.
  std::size_t chosen = kCommon;
  std::string_view line_end;
  std::string result;
  while (!text.empty()) {
    std::string_view line = TakeLine(text);
    const bool has_return = line.ends_with('\r');
    line.remove_suffix(has_return ? 1 : 0);
    if (std::ranges::count(markers, line) > 0) {
      if (line != markers.at(part)) {
        return Error(Code::kInvalidArgument, "unexpected conflict delimiter");
      }
      part = (part + 1) % markers.size();
      continue;
    }
    line_end = !line_end.empty() ? line_end : has_return ? "\r\n" : "\n";
    if (part == kCommon) {
      chosen = kCommon;
    } else if (chosen == kCommon) {
      const bool takes_ours = QUORATE_TRY(choose(their_line, our_line));
      chosen = takes_ours ? kOurs : kTheirs;
    }
    if (part == chosen) {
      result.append(line).append(line_end);
    }
    their_line += part == kOurs ? 0 : 1;
    our_line += part == kTheirs ? 0 : 1;
  }
  if (part != kCommon) {
    return Error(Code::kInternal, "missing last delimiter");
  }
  result.erase(result.size() - std::min(result.size(), line_end.size()));
  return ends_with_newline ? result.append(line_end.empty() ? "\n" : line_end) : result;
}

}  // namespace quorate::query
