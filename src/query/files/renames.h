// Pairs deleted files with added ones, and chooses the same pairs as `git diff-tree --find-renames`.
#pragma once

#include <vector>

#include "query/common/repo.h"
#include "query/files/changes.h"

namespace quorate::query {

// Turns each added file that is at least `percent` similar to a deleted one into a rename, and
// removes the deletion. Returns false, and changes nothing, if a candidate is too large to be read.
// REQUIRES: `changes` is in the order of ForEachChange().
Result<bool> PairRenames(Repo& repo, int percent, std::vector<Change>& changes);

}  // namespace quorate::query
