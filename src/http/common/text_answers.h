// Answers in plain text, as Git shows them. A client that has left gets none, and that is not an error.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "http/transport/exchange.h"

namespace quorate::http {

Awaitable<void> SendWhole(Exchange& exchange, ResponseHead head, std::string_view body);
Awaitable<void> SendText(Exchange& exchange, unsigned status, std::string_view text);
// Sends an error with the status of error_map.h. The connection stays open.
Awaitable<void> SendError(Exchange& exchange, const Error& error);
// Sends an error of RequestBody::Read() as a 4xx. If the client has left, only the access log shows
// it.
Awaitable<void> SendBodyError(Exchange& exchange, const Error& error);
// Sends 405 with the header `Allow`. HEAD is added if `allowed` begins with GET.
Awaitable<void> SendMethodNotAllowed(Exchange& exchange, std::string_view allowed);

// Status 200 with one of Git's content types.
ResponseHead GitHead(std::string content_type);

}  // namespace quorate::http
