// Finds the address of a client behind proxies. Only admission uses it: it gives no right.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/network_range.h"

namespace quorate::http {

// `forwarded_for` has all values of X-Forwarded-For. Each proxy appends its own client, so the last address that is not
// one of `proxies` counts. The client may have written those before it.
std::string ClientAddress(std::string peer, std::string_view forwarded_for,
                          std::span<const NetworkRange> proxies);

}  // namespace quorate::http
