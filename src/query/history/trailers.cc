#include "query/history/trailers.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {
namespace {

using Lines = std::vector<std::string_view>;

bool IsBlank(std::string_view line) {
  return line.find_first_not_of(" \t\r") == std::string_view::npos;
}

bool IsContinuation(std::string_view line) {
  return line.starts_with(' ') || line.starts_with('\t');
}

std::string Stripped(std::string_view text) {
  std::string stripped(text);
  absl::StripAsciiWhitespace(&stripped);
  return stripped;
}

// The position of the colon after a key of letters, digits and dashes; 0 if the line is not a trailer.
std::size_t FindSeparator(std::string_view line) {
  std::size_t at = 0;
  while (at < line.size() &&
         (absl::ascii_isalnum(static_cast<unsigned char>(line[at])) || line[at] == '-')) {
    ++at;
  }
  const std::size_t next = line.find_first_not_of(" \t", at);
  return at > 0 && next != std::string_view::npos && line[next] == ':' ? next : 0;
}

// Without the blank lines at both ends, and without the comments and the list of conflicts that an editor has left.
Lines LinesOf(std::string_view message) {
  Lines lines;
  std::size_t kept = 0;
  for (bool in_conflicts = false; !message.empty();) {
    const std::string_view line = TakeLine(message);
    if (lines.empty() && IsBlank(line)) {
      continue;
    }
    lines.push_back(line);
    in_conflicts = line == "Conflicts:" ||
                   (in_conflicts && (line.empty() || line[0] == '\t' || line[0] == '#'));
    kept = in_conflicts || IsBlank(line) || line.starts_with('#') ? kept : lines.size();
  }
  lines.resize(kept);
  return lines;
}

// The last paragraph counts if it has only trailers, or a quarter of them and one that Git writes itself.
bool IsTrailerBlock(const Lines& block) {
  std::size_t trailers = 0;
  std::size_t others = 0;
  bool has_own = false;
  bool after_trailer = false;
  for (const std::string_view line : block) {
    const bool is_own =
        line.starts_with("Signed-off-by: ") || line.starts_with("(cherry picked from commit ");
    has_own = has_own || is_own;
    if (line.starts_with('#')) {
      after_trailer = false;
    } else if (!IsContinuation(line) || !after_trailer) {
      after_trailer = is_own || FindSeparator(line) > 0;
      (after_trailer ? trailers : others) += 1;
    }
  }
  return others == 0 || (has_own && 3 * trailers >= others);
}

}  // namespace

std::vector<std::string> FindTrailerLines(std::string_view message) {
  Lines block = LinesOf(message);
  const auto blank = std::find_if(block.rbegin(), block.rend(), IsBlank);
  // The first paragraph is the title.
  block.erase(block.begin(), blank == block.rend() ? block.end() : blank.base());
  std::vector<std::string> lines;
  if (!IsTrailerBlock(block)) {
    return lines;
  }
  bool after_trailer = false;
  for (const std::string_view line : block) {
    if (after_trailer && IsContinuation(line)) {
      // Only a trailer without a value so far ends with a space.
      lines.back() += (lines.back().ends_with(' ') ? "" : " ") + Stripped(line);
      continue;
    }
    const std::size_t colon = FindSeparator(line);
    after_trailer = colon > 0;
    if (after_trailer) {
      lines.push_back(Stripped(line.substr(0, colon)) + ": " + Stripped(line.substr(colon + 1)));
    } else if (!line.starts_with('#')) {
      lines.emplace_back(line);
    }
  }
  return lines;
}

}  // namespace quorate::query
