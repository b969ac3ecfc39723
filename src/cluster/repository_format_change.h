// What the callers of RepositoryManager::ChangeFormat() can learn in advance (docs/decisions/0088).
#pragma once

#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Whether the state of a repository's partition rules out another object format: the format was
// chosen, or the repository has had a reference, or has anything else that a successor would lack.
// ChangeFormat() also checks the catalog. Blocks.
Result<bool> HasFixedFormat(const txn::Snapshot& snapshot);

}  // namespace quorate::cluster
