// POST git-receive-pack: parses the commands of a push, runs it, and sends its report.
#pragma once

#include <string>

#include "http/internal/exchange.h"
#include "http/internal/frontend.h"
#include "http/internal/request_context.h"

namespace quorate::http {

// `repository` is that of PushTarget: an error refuses the push, in a report that Git shows.
Awaitable<void> HandleReceivePack(const Frontend& frontend, Exchange& exchange,
                                  RequestContext context, const std::string& name,
                                  Result<RepositoryHandle> repository);

}  // namespace quorate::http
