// Finds the address of a client behind proxies. Only admission uses it: it gives no right.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/network_range.h"

namespace quorate::http {

// Returns the host of "192.0.2.1:4711", "[2001:db8::1]:4711" or the same without a port.
std::string_view WithoutPort(std::string_view hop);

// `forwarded_for` has all values of X-Forwarded-For. Each proxy appends its own client, so the last address that is not
// one of `proxies` counts. The client may have written those before it.
std::string ClientAddress(std::string peer, std::string_view forwarded_for,
                          std::span<const NetworkRange> proxies);

}  // namespace quorate::http
