// FindReferencesTo() finds the references that need an object.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct StoreContext;

// Returns the first `names_max` references in `view` (git/view.h) that reach the object `id`. The result may be empty.
// Blocks, for minutes with a long history.
Result<std::vector<std::string>> FindReferencesTo(StoreContext& context, const std::string& view,
                                                  const git::ObjectId& id, std::size_t names_max);

}  // namespace quorate::objects::internal
