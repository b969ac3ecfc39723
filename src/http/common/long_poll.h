// What the routes with the parameter `wait` share.
#pragma once

#include <chrono>

#include "base/ids.h"
#include "http/common/request.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// Returns the monotonic time at which the request stops waiting.
Result<std::chrono::nanoseconds> DeadlineOfLongPoll(const Request& request);

// Waits until an entry after `seen` is applied. Returns false if the time is over, the client is
// gone, or the server stops.
Awaitable<bool> WaitForEntry(const service::Services& services, Exchange& exchange,
                             txn::TransactionManager& partition, Lsn seen,
                             std::chrono::nanoseconds deadline);

}  // namespace quorate::http
