// The options of the transport, derived from those of the server.
#pragma once

#include "http/server.h"
#include "http/transport/transport.h"

namespace quorate::http {

TransportOptions TransportOptionsOf(const HttpOptions& options);

}  // namespace quorate::http
