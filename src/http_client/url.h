// The parts of URLs, as HttpClient reads them. Pure.
#pragma once

#include <string>

#include "base/host_port.h"
#include "base/result.h"

namespace quorate::http_client {

// Where a request to `url` goes. An IPv6 address has no brackets, and an IPv4 address has its usual form, however the
// URL spells it. kInvalidArgument: it is no http:// or https:// URL.
Result<HostPort> EndpointOf(const std::string& url);

}  // namespace quorate::http_client
