// The parts of URLs, as HttpClient reads them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/result.h"

namespace quorate::http_client {

// Where a request to `url` goes. An IPv6 address has no brackets, and an IPv4 address has its usual form, however the
// URL spells it. kInvalidArgument: it is no http:// or https:// URL.
Result<HostPort> EndpointOf(const std::string& url);

// Escapes all bytes but those in `kept` and those that RFC 3986 calls unreserved.
std::string PercentEncode(std::string_view text, std::string_view kept = "");

}  // namespace quorate::http_client
