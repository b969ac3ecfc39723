// Tells objects that pruning or a purge has removed from objects that a replica has lost. The archive may lack only the former.
#pragma once

#include <set>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "git/object/object_id.h"
#include "txn/changes.h"

namespace quorate::archive {

// The values that references get in `changes`, and whose objects were removed. Blocks.
//   kCorruption: the replica lacks an object that no entry of the log can have removed.
Result<std::set<git::ObjectId>> FindRemoved(cluster::Repository& repository,
                                            const std::vector<txn::CommittedChange>& changes);

}  // namespace quorate::archive
