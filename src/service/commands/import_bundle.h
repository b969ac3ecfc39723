// Takes the objects and references of a bundle into a repository, in one transaction.
#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"
#include "service/read/worker.h"
#include "service/request_context.h"

namespace quorate::service {

// Returns the next bytes, valid until the next call, and none at the end.
using ReadMore = std::function<Result<std::string_view>()>;

// Overwrites references, and keeps those that the bundle lacks unless their names collide with its own.
// A bundle without references needs no pack. Accepts the flaws of old objects. With `moves_head`, HEAD
// will name a branch that has the value of the bundle's HEAD. kInvalidArgument: the bundle is malformed, or needs objects
// that the repository lacks. Also fails like MoveRefs().
Status ImportBundle(Worker& worker, const RequestContext& context,
                    const RepositoryHandle& repository, const ReadMore& read, bool moves_head);

}  // namespace quorate::service
