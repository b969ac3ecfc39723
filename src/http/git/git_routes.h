// The handlers of Git's smart HTTP.
#pragma once

#include "http/common/request.h"

namespace quorate::http {

Awaitable<Status> ServeFetchRefs(Request& request, Exchange& exchange);
Awaitable<Status> ServePushRefs(Request& request, Exchange& exchange);
Awaitable<Status> ServeFetch(Request& request, Exchange& exchange);
Awaitable<Status> ServePush(Request& request, Exchange& exchange);

Awaitable<Status> ServeArchive(Request& request, Exchange& exchange);

}  // namespace quorate::http
