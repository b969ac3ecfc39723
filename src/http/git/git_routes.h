// The handlers of Git's smart HTTP. They find the replica, or pass the request on to one.
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Awaitable<void> ServeFetchRefs(Request& request, Exchange& exchange);
Awaitable<void> ServePushRefs(Request& request, Exchange& exchange);
Awaitable<void> ServeFetch(Request& request, Exchange& exchange);
Awaitable<void> ServePush(Request& request, Exchange& exchange);

Awaitable<void> ServeArchive(Request& request, Exchange& exchange);

}  // namespace quorate::http
