// Creates a repository with contents. No client finds its name until it is filled.
#pragma once

#include <functional>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// `fill` may commit several transactions. If it fails, or the node is lost, the repository is removed. This call replaces
// such a leftover, and an unfinished creation of the same name then fails. kAlreadyExists: a finished repository has the
// name. Also fails like `fill` and CreateRepository().
Status CreateFilled(Worker& worker, const RequestContext& context,
                    const cluster::CreateRepositoryOptions& options,
                    const std::function<Status(const RepositoryHandle&)>& fill);

}  // namespace quorate::service
