// Where absolute links begin.
#pragma once

#include <string>

#include "http/server.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// The URL of this server as the request has it: in `Host`, and in the headers of a proxy. Without a final slash. Only
// the client of that request may get it.
std::string RequestedUrl(const HttpOptions& options, const RequestHead& head);

}  // namespace quorate::http
