// The route that forks a repository.
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<Status> PostFork(Request& request, Exchange& exchange);

}  // namespace quorate::http
