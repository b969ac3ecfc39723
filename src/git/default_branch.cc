#include "git/default_branch.h"

#include <algorithm>

namespace quorate::git {

std::optional<std::string> ChooseDefaultBranch(const std::vector<std::string_view>& names) {
  for (const std::string_view usual : {"refs/heads/main", "refs/heads/master"}) {
    if (std::ranges::contains(names, usual)) {
      return std::string(usual);
    }
  }
  const auto first = std::ranges::find_if(
      names, [](std::string_view name) { return name.starts_with("refs/heads/"); });
  return first == names.end() ? std::nullopt : std::optional(std::string(*first));
}

}  // namespace quorate::git
