// The batch request of Git LFS: which files the client has to send or can get, and their links.
#pragma once

#include "http/common/request.h"
#include "http/transport/exchange.h"
#include "net/asio.h"

namespace quorate::http {

Awaitable<Status> ServeLfsBatch(Request& request, Exchange& exchange);

}  // namespace quorate::http
