// The routes that send a browser to the OpenID Connect provider, and receive it afterwards.
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<void> BeginProviderSignIn(Request& request, Exchange& exchange);
Awaitable<void> FinishProviderSignIn(Request& request, Exchange& exchange);

// {"name":...}, or null if the server has no provider.
Json ProviderJson(const Request& request);

}  // namespace quorate::http
