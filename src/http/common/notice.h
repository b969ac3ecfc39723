// Small pages that tell a person in a browser why a link has failed. Their links are relative.
#pragma once

#include <string>

#include "base/result.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// The relative URL of the page at "/".
std::string RelativeRoot(const RequestHead& head);

Awaitable<void> SendSignInFailure(Exchange& exchange, const Error& error);
// Sends 401 with a link to the same URL. A click on it is a request of this site, for which the session counts.
Awaitable<void> SendSignInNeeded(Exchange& exchange);

}  // namespace quorate::http
