// FindUnneededInFork() finds the objects that a new fork does not need. Its cost depends only on what has changed since
// the last fork of the same origin.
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

// This callback returns all objects that the tips reach.
using WalkHistory = std::function<Result<NameSet>(const std::vector<git::ObjectId>& tips)>;

// Returns the sorted raw ids of the objects in `packs` that are neither reached nor dropped. Fails with
// kResourceExhausted if an object is too large to be read in process. Blocks.
Result<std::string> FindUnneededInFork(StoreContext& context, const std::vector<PackFile>& packs,
                                       const DropRequest& request, const WalkHistory& walk_history);

}  // namespace quorate::objects::internal
