// The routes that commit, merge, tag and move references without a clone (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// REQUIRES: the route runs at a replica.
Awaitable<Status> PostCommit(Request& request, Exchange& exchange);
Awaitable<Status> PostMerge(Request& request, Exchange& exchange);
Awaitable<Status> PostCherryPick(Request& request, Exchange& exchange);
Awaitable<Status> PostRevert(Request& request, Exchange& exchange);
Awaitable<Status> PostPatch(Request& request, Exchange& exchange);
Awaitable<Status> PostTag(Request& request, Exchange& exchange);
Awaitable<Status> PostRefs(Request& request, Exchange& exchange);

}  // namespace quorate::http
