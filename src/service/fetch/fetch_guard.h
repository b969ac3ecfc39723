// FetchGuard: which objects a client may not fetch although some pack has them.
//
//   removed     an entry of the log has removed them, and their bytes go soon
//   inherited objects   a fork shares packs with its origin, and its references do not need all of that
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "git/object/object_id.h"
#include "net/asio.h"
#include "service/services.h"

namespace quorate::service {

// Whether any fetch must be looked at. Cheap.
bool NeedsGuard(const cluster::Repository& repository);

// `request` is the whole body of a fetch. Returns an object that the client asks for and must not get. A new fork may
// have to finish removing inherited objects first. Errors are those of ReadRepository() and AwaitNoInheritedObjects().
Awaitable<Result<std::optional<git::ObjectId>>> FindRefusedWant(const Services& services,
                                                                cluster::Repository& repository,
                                                                std::string_view request);

// `--unshallow` gets the history of each commit that it calls shallow, and Git still finds removed ones. So before Git
// reads such a request, this replaces the client's removed commits with an id that does not exist.
void MaskRemovedCommits(cluster::Repository& repository, std::string& request);

}  // namespace quorate::service
