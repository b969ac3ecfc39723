// The first push to a repository creates it. If that push is refused, and so are all pushes that
// arrived meanwhile, the repository is removed again.
#pragma once

#include <string>

#include "net/asio.h"
#include "service/services.h"

namespace quorate::service {

// Creates the repository, or returns the one that another push created at the same time. Fails like
// Node::CreateRepository().
Awaitable<Result<RepositoryHandle>> CreateForPush(const Services& services, std::string name);

// Ends the use of `repository` by a push that changed nothing. If a push created the repository,
// none has changed it, and none uses it any more, removes it before this returns. REQUIRES: the
// push holds no other handle.
Awaitable<void> ReleaseUnchanged(const Services& services, RepositoryHandle repository);

}  // namespace quorate::service
