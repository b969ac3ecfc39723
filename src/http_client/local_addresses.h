// Services often trust requests from their own machine or link. A URL that a user has set must not reach them.
//
// Addresses are text, as inet_ntop() writes them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::http_client {

// Multicast and broadcast addresses, which accept no TCP connection. Pure.
bool IsMulticast(std::string_view address);

// These, loopback and link-local addresses, and those in `own`. False for a host name. Pure.
bool IsLocal(std::string_view address, const std::vector<std::string>& own);

// The addresses of this machine's interfaces. None if the process may not use netlink sockets, as in a systemd unit
// whose RestrictAddressFamilies lacks AF_NETLINK.
Result<std::vector<std::string>> OwnAddresses();

}  // namespace quorate::http_client
