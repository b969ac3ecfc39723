// The routes with which a browser signs in and out (docs/operating/sign_in.md).
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<void> CreateSession(Request& request, Exchange& exchange);
Awaitable<void> DeleteSession(Request& request, Exchange& exchange);

}  // namespace quorate::http
