// Decides whether a request comes from a program on this machine. A loopback address alone does not show that: a proxy
// connects from there for its clients, and a browser for any page whose name resolves to it.
#pragma once

#include "http/server.h"
#include "http/transport/exchange.h"
#include "net/connection.h"

namespace quorate::http {

// True for a Unix socket. Otherwise the address, `Host` and all that a proxy reports must be loopback, and no other site
// may have caused the request. The headers can only refuse a client, so they count from any sender.
bool IsLocalClient(const HttpOptions& options, const net::Peer& peer, const RequestHead& head);

}  // namespace quorate::http
