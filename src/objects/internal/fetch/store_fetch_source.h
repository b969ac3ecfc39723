// This file provides the FetchSource and QuerySource of an ObjectStore.
#pragma once

#include <memory>

#include "objects/internal/store/store_context.h"
#include "objects/query_source.h"

namespace quorate::objects::internal {

// `context` outlives the result.
std::unique_ptr<QuerySource> NewQuerySource(StoreContext& context);

}  // namespace quorate::objects::internal
