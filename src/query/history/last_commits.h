// Finds the last commit of many entries of a folder in one walk.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "query/common/repo.h"
#include "query/files/tree.h"

namespace quorate::query {

// For each entry, the commit that `git log -1 COMMIT -- PATH` shows. Each folder costs one walk.
Result<std::vector<ObjectId>> FindLastCommits(Repo& repo, const ObjectId& commit,
                                              const std::vector<Entry>& entries);

}  // namespace quorate::query
