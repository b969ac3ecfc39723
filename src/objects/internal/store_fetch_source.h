// The FetchSource of an ObjectStore.
#pragma once

#include <memory>

#include "objects/fetch_source.h"
#include "objects/internal/store_context.h"

namespace quorate::git::internal {

// `context` outlives the result.
std::unique_ptr<FetchSource> NewFetchSource(StoreContext& context);

}  // namespace quorate::git::internal
