// POST git-receive-pack: parses the commands of a push, runs it, and sends its report.
#pragma once

#include <string>

#include "http/common/frontend.h"
#include "http/transport/exchange.h"
#include "service/request_context.h"

namespace quorate::http {

// `repository` is that of PushTarget: an error refuses the push, in a report that Git shows.
Awaitable<void> HandleReceivePack(const Frontend& frontend, Exchange& exchange,
                                  service::RequestContext context, const std::string& name,
                                  Result<service::RepositoryHandle> repository);

}  // namespace quorate::http
