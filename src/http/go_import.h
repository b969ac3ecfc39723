// Answers `go get`, which asks for PATH?go-get=1 to learn which repository has a package.
#pragma once

#include <string_view>

#include "http/common/frontend.h"
#include "http/transport/exchange.h"

namespace quorate::http {

// Names the longest beginning of `path` that is a repository which the caller may read. Without one it names the first two
// segments, whether they exist or not: the answer reveals no private name.
Awaitable<void> SendGoImport(const Frontend& frontend, Exchange& exchange, std::string_view path);

}  // namespace quorate::http
