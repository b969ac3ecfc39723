// SharePacks() gives a new store all objects of another store on this node, without copying them.
#pragma once

#include "base/result.h"

namespace quorate::objects::internal {

struct StoreContext;

// Hard-links each pack that `from` uses into `to`, which must have no objects, and makes the links durable. If the two
// stores lie in different file systems, it copies the packs. Blocks.
Status SharePacks(StoreContext& from, StoreContext& to);

}  // namespace quorate::objects::internal
