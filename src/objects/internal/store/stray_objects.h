// Finds the objects that a walk from the references has missed, for example because a damaged commit was their only child.
//
// Needs about 70 bytes of memory for each of them. Blocks.
#pragma once

#include <functional>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/reached_objects.h"

namespace quorate::objects::internal {

struct StoreContext;

// Reads `starts` and all that they reach, except what `is_reached`. `excluded` and the store's dropped objects are withheld,
// with all that reaches them.
Result<ReachedObjects::Strays> FindStrayObjects(
    StoreContext& store, const std::vector<git::ObjectId>& starts,
    const ReachedObjects::Ids& excluded,
    const std::function<bool(const git::ObjectId&)>& is_reached);

}  // namespace quorate::objects::internal
