// Finds out whether an address is free before the node does anything that others notice.
#pragma once

#include "base/host_port.h"
#include "base/result.h"

namespace quorate::server {

// kUnavailable: another program listens there, or the machine has no such address. The port may still be taken before
// the server listens.
Status CheckCanListen(const HostPort& address);

}  // namespace quorate::server
