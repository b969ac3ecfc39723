// Finds the trailers of a commit's message, by the rules of git-interpret-trailers(1).
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quorate::query {

// Returns the lines of the block of trailers, as `git log --format=%(trailers:unfold)` shows them. Some may be no trailers.
std::vector<std::string> FindTrailerLines(std::string_view message);

}  // namespace quorate::query
