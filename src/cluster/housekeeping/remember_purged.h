// Puts the ids of a purge on the repository's purge list (txn/purge_list.h).
#pragma once

#include <stop_token>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "git/object/object_id.h"

namespace quorate::cluster {

// Adds the ids to the list, except for LFS files to which a reference still points: they were lost,
// and an upload is the only cure. Returns false if a write has brought one of the ids back before
// the list had it. Blocks, for minutes if it must search a long history. REQUIRES:
// kVersionOfPurgedIds is in use, and the ids were removed.
Result<bool> RememberPurged(Repository& repository, const std::vector<git::ObjectId>& ids,
                            const std::stop_token& cancelled);

// Returns whether clients can read an object or LFS file with this id. Blocks.
Result<bool> HasObjectOrLfsFile(Repository& repository, const txn::Snapshot& snapshot,
                                const git::ObjectId& id);

}  // namespace quorate::cluster
