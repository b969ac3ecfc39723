#include "service/push/default_branch.h"

namespace quorate::service {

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
