// POST git-receive-pack: parses the commands of a push, runs it, and sends its report.
#pragma once

#include <string>

#include "http/common/frontend.h"
#include "http/transport/exchange.h"
#include "service/request_context.h"

namespace quorate::http {

// service::CreateUnasked() for a short list of commands. Leaves the body unread, and answers nothing.
Awaitable<Result<service::RepositoryHandle>> CreateForReceivePack(
    const Frontend& frontend, Exchange& exchange, const service::RequestContext& context,
    const std::string& name);

// `repository` is that of PushTarget: an error refuses the push, in a report that Git shows.
// Returns an error, and sends nothing, only if the push has lost its replica and can go to another one.
Awaitable<Status> HandleReceivePack(const Frontend& frontend, Exchange& exchange,
                                    service::RequestContext context, const std::string& name,
                                    Result<service::RepositoryHandle> repository);

}  // namespace quorate::http
