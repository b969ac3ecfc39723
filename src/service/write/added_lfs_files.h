// Stores the LFS files of a commit that the server builds. Each is an ordinary upload before the commit, as with
// `git push`. If the commit then fails, they stay as files without pointers.
#pragma once

#include "base/result.h"
#include "cluster/common/repository.h"
#include "query/write/added_files.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "service/write/branch_write.h"

namespace quorate::service {

// Skips the files that the repository has. Fails like an upload, but never with kOutcomeUnknown.
// kInvalidArgument: the repository keeps its LFS files on another server.
Status StoreAddedLfsFiles(Worker& worker, const RequestContext& context,
                          cluster::Repository& repository, const BranchBase& base,
                          const query::AddedFiles& added);

}  // namespace quorate::service
