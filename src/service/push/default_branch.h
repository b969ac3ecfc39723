// What pushes and commands need to know to set the default branch.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"
#include "txn/transaction.h"

namespace quorate::service {

// Where HEAD points in a repository that was created without a default branch.
inline constexpr std::string_view kInitialBranch = "refs/heads/main";

// Records that a user has chosen the default branch, so that no push guesses one.
Status StageHeadIsChosen(txn::Transaction& transaction);
// Blocks.
Result<bool> IsHeadChosen(const txn::Snapshot& snapshot);
// Whether only the first push of branches has moved HEAD, and the whole history lies within a day of `now`. False for a
// repository whose state does not record whether its HEAD was chosen. Blocks.
Result<bool> IsHeadRecentGuess(const txn::Snapshot& snapshot, RepositoryId repository,
                               std::chrono::microseconds now);

// Returns whether the repository has a branch. Blocks.
Result<bool> HasBranches(const txn::Snapshot& snapshot, RepositoryId repository);

// "trunk" -> "refs/heads/trunk". A full name stays as it is. Does not check the name.
std::string FullBranchName(std::string_view name);

}  // namespace quorate::service
