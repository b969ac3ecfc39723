// PlanDrop() makes a DropPlan for a store.
#pragma once

#include <memory>

#include "base/result.h"
#include "objects/drop_plan.h"

namespace quorate::objects::internal {

struct StoreContext;

// `context` must outlive the plan. Blocks, for minutes with a large store. Fails with kCorruption if a needed object is
// missing, because reachability is then unknown.
// REQUIRES: while the plan exists, the store is not repacked and has no other plan.
Result<std::unique_ptr<DropPlan>> PlanDrop(StoreContext& context, const DropRequest& request);

}  // namespace quorate::objects::internal
