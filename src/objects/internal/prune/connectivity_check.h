// ObjectStore::CheckConnectivity(). Needs about 70 bytes of memory for each object that it reaches.
#pragma once

#include "base/result.h"
#include "objects/connectivity.h"

namespace quorate::objects::internal {

struct StoreContext;

Status CheckConnectivity(StoreContext& context, const ConnectivityRequest& request);

}  // namespace quorate::objects::internal
