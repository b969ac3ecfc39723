// The history of a repository's references, and the outcome of a transaction (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<Status> ShowLog(Request& request, Exchange& exchange);
Result<Json> ShowTransaction(Request& request);

}  // namespace quorate::http
