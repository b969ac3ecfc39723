// The consumers of a repository's changes (docs/openapi.yaml).
#pragma once

#include "http/common/request.h"

namespace quorate::http {

// If the client asks to wait and there are no changes, waits until there are some, the time is over,
// the client disconnects, or the server stops.
Awaitable<Status> ShowChanges(Request& request, Exchange& exchange);

Result<Json> ListConsumers(Request& request);
Result<Json> CreateConsumer(Request& request);
Result<Json> RemoveConsumer(Request& request);
Result<Json> Acknowledge(Request& request);

}  // namespace quorate::http
