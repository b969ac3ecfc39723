// Sets back the references of a restored repository that reach a purged object, so that the purge can be repeated. Calls
// block, and may be repeated after an interruption.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "git/object/object_id.h"

namespace quorate::archive {

// Gives each such reference its last value that reaches none of `purged`, or deletes it. A detached HEAD without such a value
// gets `default_branch`.
Status SetBackPurgedTips(cluster::Repository& repository, const std::set<git::ObjectId>& purged,
                         const std::string& default_branch);

// Returns the names of all references that were set back in this repository.
Result<std::vector<std::string>> ListSetBackTips(cluster::Repository& repository);

}  // namespace quorate::archive
