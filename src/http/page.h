// The page for browsers at "/". Its files are in src/http/page/ and in the program.
#pragma once

#include <string_view>

#include "http/common/request.h"

namespace quorate::http {

bool IsPageFile(std::string_view path);
Awaitable<void> ShowPageFile(Request& request, Exchange& exchange);

// Sends a browser that has the URL of a repository to the page about it. Returns false, and has done
// nothing, if the request is for something else.
Awaitable<bool> RedirectBrowser(Exchange& exchange, std::string_view path);

}  // namespace quorate::http
