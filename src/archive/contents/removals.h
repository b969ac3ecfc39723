// Distinguishes objects that pruning or a purge has removed from objects that a replica has lost.
// The archive may lack only the removed ones.
#pragma once

#include <set>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "git/object/object_id.h"
#include "txn/changes.h"

namespace quorate::archive {

// Returns the values that references get in `changes` and whose objects were removed. Blocks. Fails
// with kCorruption if the replica lacks an object that no log entry can have removed.
Result<std::set<git::ObjectId>> FindRemoved(cluster::Repository& repository,
                                            const std::vector<txn::CommittedChange>& changes);

}  // namespace quorate::archive
