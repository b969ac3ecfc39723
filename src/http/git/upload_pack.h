// GET info/refs and POST git-upload-pack.
#pragma once

#include <string>

#include "git/protocol/protocol.h"
#include "http/common/frontend.h"
#include "http/transport/exchange.h"
#include "service/request_context.h"

namespace quorate::http {

// For fetches and pushes; `repository` is that of Advertise(). Returns false, without an answer, if
// this replica has just been closed, or has begun to lag.
Awaitable<bool> HandleInfoRefs(const Frontend& frontend, Exchange& exchange,
                               const service::RequestContext& context, const std::string& name,
                               service::RepositoryHandle repository, git::Service git_service);

// Returns false in the same case, with the body unread.
Awaitable<bool> HandleUploadPack(const Frontend& frontend, Exchange& exchange,
                                 const service::RequestContext& context,
                                 Result<service::RepositoryHandle> repository, std::string warning);

}  // namespace quorate::http
