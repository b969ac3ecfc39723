// Serves the files that the program contains: the page for browsers (src/http/page/), and docs/openapi.yaml.
#pragma once

#include <string_view>

#include "http/common/request.h"
#include "http/page_address.h"

namespace quorate::http {

bool IsPageFile(std::string_view path);
Awaitable<void> ShowPageFile(Request& request, Exchange& exchange);

// kNone unless a browser asks for a document.
PageAddress PageAddressOf(const RequestHead& head, std::string_view path);
// Answers the request for any view. The page's script reads the address.
Awaitable<void> SendPage(Exchange& exchange);
// From /NAME to /NAME.git.
Awaitable<void> RedirectToExplicitAddress(Exchange& exchange, std::string_view path);

}  // namespace quorate::http
