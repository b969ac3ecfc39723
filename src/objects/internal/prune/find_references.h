// Which references need an object.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct StoreContext;

// The first `names_max` of those in `view` (git/view.h) that reach it; none if none does. Blocks, for minutes with a
// long history.
Result<std::vector<std::string>> FindReferencesTo(StoreContext& context, const std::string& view,
                                                  const git::ObjectId& id, std::size_t names_max);

}  // namespace quorate::objects::internal
