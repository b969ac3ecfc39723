// Makes a DropPlan for a store.
#pragma once

#include <memory>

#include "base/result.h"
#include "objects/drop_plan.h"

namespace quorate::objects::internal {

struct StoreContext;

// `context` outlives the plan. REQUIRES: packs are not joined while it exists, and there is no other one. Blocks, for
// minutes with a large store. kCorruption: an object that is needed is missing, so nothing can be said.
Result<std::unique_ptr<DropPlan>> PlanDrop(StoreContext& context, const DropRequest& request);

}  // namespace quorate::objects::internal
