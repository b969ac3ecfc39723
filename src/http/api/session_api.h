// The routes with which a browser signs in and out (docs/using/sign_in.md).
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "service/commands/sessions.h"

namespace quorate::http {

Awaitable<void> CreateSession(Request& request, Exchange& exchange);
Awaitable<void> DeleteSession(Request& request, Exchange& exchange);

void SetSessionCookie(const Request& request, Exchange& exchange,
                      const service::NewSession& session);

}  // namespace quorate::http
