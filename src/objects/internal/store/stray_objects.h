// FindStrayObjects() finds the objects that a walk from the references has missed, for example because a damaged commit
// was their only child.
//
// It needs about 70 bytes of memory for each such object, and blocks.
#pragma once

#include <functional>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/reached_objects.h"

namespace quorate::objects::internal {

struct StoreContext;

// Reads `starts` and all objects that they reach, except those for which `is_reached` is true. It withholds `excluded`,
// the store's dropped objects, and all objects that reach one of those.
Result<ReachedObjects::Strays> FindStrayObjects(
    StoreContext& store, const std::vector<git::ObjectId>& starts,
    const ReachedObjects::Ids& excluded,
    const std::function<bool(const git::ObjectId&)>& is_reached);

}  // namespace quorate::objects::internal
