// Chooses the default branch after the first push to a repository, and after a push that deletes
// the default branch.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::service {

// `pushed` has the full names of the references that the push creates or moves, in its order.
// Returns `main`, else `master`, else the first branch, or nothing if there is no branch.
std::optional<std::string> ChooseDefaultBranch(const std::vector<std::string_view>& pushed);

// Returns whether the repository has a branch. Blocks.
Result<bool> HasBranches(const txn::Snapshot& snapshot, RepositoryId repository);

// "trunk" -> "refs/heads/trunk". A full name stays as it is. Does not check the name.
std::string FullBranchName(std::string_view name);

}  // namespace quorate::service
