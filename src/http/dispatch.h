// Takes every request through the same steps:
//
//   find its route ──► identify ──► authorize ──► find the replica, or pass it on ──► read the body ──► handler
#pragma once

#include "http/common/frontend.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<void> Dispatch(const Frontend& frontend, Exchange& exchange);

}  // namespace quorate::http
