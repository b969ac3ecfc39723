// What pushes and commands need to know to set the default branch.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::service {

// Returns whether the repository has a branch. Blocks.
Result<bool> HasBranches(const txn::Snapshot& snapshot, RepositoryId repository);

// "trunk" -> "refs/heads/trunk". A full name stays as it is. Does not check the name.
std::string FullBranchName(std::string_view name);

}  // namespace quorate::service
