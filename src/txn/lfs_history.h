// Reads the history of a partition's LFS files.
#pragma once

#include <functional>

#include "base/result.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"

namespace quorate::txn {

// Visits the record of a file once for each of its removals, the newest first, until `visit` fails. Blocks.
Status ForEachRemovedLfsFile(const Snapshot& snapshot,
                             const std::function<Status(const LfsFile&)>& visit);

}  // namespace quorate::txn
