// Applies the most common diffs in process. `git apply` has to judge all others.
#pragma once

#include <optional>
#include <string_view>

#include "base/result.h"
#include "query/common/repo.h"

namespace quorate::query {

// Returns the tree that `git apply --cached` would make. Returns nullopt unless the diff is the output of `git diff`, only
// adds, changes and deletes text files, and has each hunk at exactly the line that it names.
// REQUIRES: the repository's objects are a draft.
Result<std::optional<ObjectId>> ApplyPlainDiff(Repo& repo, const ObjectId& tree,
                                               std::string_view diff);

}  // namespace quorate::query
