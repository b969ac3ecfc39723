// GET info/refs and POST git-upload-pack.
#pragma once

#include <string>

#include "git/protocol.h"
#include "http/internal/exchange.h"
#include "http/internal/frontend.h"
#include "http/internal/request_context.h"

namespace quorate::http {

// For fetches and pushes; `repository` is that of Advertise(). Returns false, without an answer, if
// this replica has just been closed.
Awaitable<bool> HandleInfoRefs(const Frontend& frontend, Exchange& exchange,
                               const RequestContext& context, const std::string& name,
                               RepositoryHandle repository, git::Service git_service);

Awaitable<void> HandleUploadPack(const Frontend& frontend, Exchange& exchange,
                                 const RequestContext& context,
                                 Result<RepositoryHandle> repository);

}  // namespace quorate::http
