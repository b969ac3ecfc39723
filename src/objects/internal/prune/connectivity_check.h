// This file implements ObjectStore::CheckConnectivity(). The check needs about 70 bytes of memory for each object that
// it reaches.
#pragma once

#include <functional>

#include "base/result.h"
#include "objects/connectivity.h"

namespace quorate::objects::internal {

struct StoreContext;

Status CheckConnectivity(StoreContext& context, const ConnectivityRequest& request);

// WalkConnected() walks like CheckConnectivity(), but continues after an object that is missing, damaged or part of
// `request.removal`, unless `on_reached` returns an error. It verifies no pack.
using OnReached = std::function<Status(const git::ObjectId& id, Status read)>;
Status WalkConnected(StoreContext& context, const ConnectivityRequest& request,
                     const OnReached& on_reached);

}  // namespace quorate::objects::internal
