// The route of the feed of events.
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<Status> ShowEvents(Request& request, Exchange& exchange);

}  // namespace quorate::http
