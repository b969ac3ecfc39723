// The requests of `quorate lfs`: the LFS files and locks of a repository.
#pragma once

#include "base/result.h"
#include "http/api/job.h"
#include "http/common/json_answers.h"
#include "http/common/request.h"
#include "txn/changes.h"

namespace quorate::http {

Result<Job> ShowLfsFiles(Request& request);
Result<Job> ShowLfsFilesWithoutPointers(Request& request);
Result<Json> ShowLfsLocks(Request& request);
Result<Json> RemoveLfsLock(Request& request);

// Adds the members "lfs_files" and "lfs_locks" to a line for consumers, each only if the change has some.
Status AddLfsMoves(const txn::CommittedChange& change, Json& json);

}  // namespace quorate::http
