// The history of a repository's references, and the outcome of a transaction (docs/operating/api.md).
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<Status> ShowLog(Request& request, Exchange& exchange);
Result<Json> ShowTransaction(Request& request);

}  // namespace quorate::http
