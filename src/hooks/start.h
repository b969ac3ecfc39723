// Where a webhook or script starts in a repository in which it has no position yet.
//
// A hook has an epoch: an LSN of the catalog that is greater than the epochs of all earlier hooks. Each entry of a repository
// is made in the greatest epoch that its leader or its receiving node knows. A hook gets the entries from the first one of
// its epoch on, so no clock is involved.
//
// A hook from before kVersionOfEventStarts has only the time of its creation, which is compared with the times of changes.
#pragma once

#include <chrono>

#include "access/records.h"
#include "base/ids.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::hooks {

// Returns the last entry that precedes the hook. Blocks.
Result<Lsn> FindStart(const txn::Snapshot& snapshot, RepositoryId repository,
                      const access::Webhook& webhook, std::chrono::microseconds now);

}  // namespace quorate::hooks
