// Chooses a branch for a HEAD that has none.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::git {

// Takes full names of references. Returns `main`, else `master`, else the first branch, or nothing if there is no branch.
std::optional<std::string> ChooseDefaultBranch(const std::vector<std::string_view>& names);

}  // namespace quorate::git
