// Finds out whether a URL from .lfsconfig sends clients away from a repository.
#pragma once

#include <string>

#include "service/remote/remote.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Whether `lfs_url` is not the usual LFS API of the repository at `source`. Pure.
bool IsOtherLfsServer(const RemoteAccess& source, const std::string& lfs_url);

// The same for a repository of this server, under all its names, at the URL of the request and at those of the nodes.
bool IsOtherLfsStore(const Services& services, const RequestContext& context,
                     const std::string& repository, const std::string& lfs_url);

}  // namespace quorate::service
