// The routes that commit, merge and move references without a clone (docs/operating/writing.md).
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// REQUIRES: the route runs at a replica.
Awaitable<void> PostCommit(Request& request, Exchange& exchange);
Awaitable<void> PostMerge(Request& request, Exchange& exchange);
Awaitable<void> PostRefs(Request& request, Exchange& exchange);

}  // namespace quorate::http
