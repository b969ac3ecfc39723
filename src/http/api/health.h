// Health checks, metrics, and what the page needs to know of the server.
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Awaitable<void> ShowReady(Request& request, Exchange& exchange);
Awaitable<void> ShowAlive(Request& request, Exchange& exchange);
Awaitable<void> ShowMetrics(Request& request, Exchange& exchange);
Result<Json> ShowServer(Request& request);

}  // namespace quorate::http
