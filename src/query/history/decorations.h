// Finds the references that point at commits, as `git log --decorate=full` shows them.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <string>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

using Decorations = absl::flat_hash_map<ObjectId, std::vector<std::string>>;

// `patterns` are those of --decorate-refs. Without any, nothing is read.
Result<Decorations> FindDecorations(Repo& repo, std::vector<std::string> patterns);

}  // namespace quorate::query
