// The first push to a repository creates it. If that push is refused, and so are all pushes that
// arrived meanwhile, the repository is removed again.
#pragma once

#include <string>

#include "git/protocol/push_request.h"
#include "net/asio.h"
#include "net/client.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Takes the result of FindRepository(). Returns null for a missing repository that this caller's
// push would create, by the setting of the node that the client has asked. Also fails like CheckLetterCase().
Awaitable<Result<RepositoryHandle>> FoundForPush(const Services& services,
                                                 const RequestContext& context,
                                                 const std::string& name,
                                                 Result<RepositoryHandle> found,
                                                 bool create_on_push);

// If the repository of a refused push is missing or looks so, adds where and how the caller can create one.
Error AdviseOnMissing(const Services& services, const RequestContext& context,
                      const std::string& name, Error error);

// Whether a push should try CreateUnasked(): this node does not know the name, and only a read barrier could confirm that.
bool MayCreateUnasked(const Services& services, const RequestContext& context,
                      const std::string& name);
// Creates the repository without that barrier, because the commit of its name checks the same. Returns null if nothing
// was done and the push must look for the repository: the name is in use, or RunPush() might refuse `request` early.
Awaitable<Result<RepositoryHandle>> CreateUnasked(const Services& services,
                                                  const RequestContext& context,
                                                  const std::string& name,
                                                  const git::PushRequest& request);

// Creates the repository, or returns the one that another push created at the same time. Fails like
// RepositoryManager::Create() and CheckLetterCase().
Awaitable<Result<RepositoryHandle>> CreateForPush(const Services& services,
                                                  const RequestContext& context, std::string name,
                                                  git::ObjectFormat format);

// For a push in another object format than that of `repository`. A repository whose format no user has chosen takes
// that of its first successful push (RepositoryManager::ChangeFormat()). Otherwise the error names the remedy.
Awaitable<Result<RepositoryHandle>> AdoptFormat(const Services& services,
                                                const RequestContext& context, net::Client& client,
                                                RepositoryHandle repository,
                                                const git::PushRequest& request);

// Whether uploads of LFS files are all that has happened since the creation. git-lfs uploads before Git pushes, so
// its request is the one that creates the repository, perhaps on another node. Blocks.
Result<bool> HasOnlyLfsFiles(const txn::Snapshot& snapshot, RepositoryId repository);

// Ends the use of `repository` by a push that changed nothing. If a push created the repository,
// none has changed it, and none uses it any more, removes it before this returns. REQUIRES: the
// push holds no other handle.
Awaitable<void> ReleaseUnchanged(const Services& services, RepositoryHandle repository);

}  // namespace quorate::service
