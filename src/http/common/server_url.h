// Where absolute links begin.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "http/server.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// The URL of this server as the request has it: in `Host`, and in the headers of a proxy. Without a final slash. Only
// the client of that request may get it.
std::string RequestedUrl(const HttpOptions& options, const RequestHead& head);

// The clone URL for SSH without "NAME.git", so with a final slash. `host` is the request's header. Returns nothing if
// the server has no SSH, or no host is known.
std::optional<std::string> SshBase(const HttpOptions& options, std::string_view host);

}  // namespace quorate::http
