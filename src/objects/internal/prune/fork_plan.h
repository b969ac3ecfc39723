// Finds the objects that a new fork does not need, at the cost of what has changed since the last fork of its origin.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "objects/drop_plan.h"
#include "objects/internal/common/name_set.h"
#include "objects/internal/files/pack_files.h"

namespace quorate::objects::internal {

struct StoreContext;

// Returns all that the tips reach.
using WalkHistory = std::function<Result<NameSet>(const std::vector<git::ObjectId>& tips)>;

// Returns the raw names, in order, of the objects in `packs` that are neither reached nor dropped. kResourceExhausted: an
// object is too large to be read in process. Blocks.
Result<std::string> FindUnneededInFork(StoreContext& context, const std::vector<PackFile>& packs,
                                       const DropRequest& request, const WalkHistory& walk_history);

}  // namespace quorate::objects::internal
