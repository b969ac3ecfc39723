#include "service/push/default_branch.h"

#include <algorithm>

namespace quorate::service {

std::optional<std::string> ChooseDefaultBranch(const std::vector<std::string_view>& pushed) {
  for (const std::string_view usual : {"refs/heads/main", "refs/heads/master"}) {
    if (std::ranges::find(pushed, usual) != pushed.end()) {
      return std::string(usual);
    }
  }
  const auto first = std::ranges::find_if(
      pushed, [](std::string_view name) { return name.starts_with("refs/heads/"); });
  return first == pushed.end() ? std::nullopt : std::optional(std::string(*first));
}

Result<bool> HasBranches(const txn::Snapshot& snapshot, RepositoryId repository) {
  bool any = false;
  QUORATE_TRY(snapshot.ForEachRef(repository, "refs/heads/", [&any](const txn::Ref&) {
    any = true;
    return false;
  }));
  return any;
}

std::string FullBranchName(std::string_view name) {
  return std::string(name.starts_with("refs/") ? "" : "refs/heads/").append(name);
}

}  // namespace quorate::service
