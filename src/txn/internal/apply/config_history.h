// The history of a repository's configuration. Apply writes an event for each change. Consumers read
// it, as they read the history of references.
//
// A state without the record `H` (docs/formats/state.md) has the changes of the configuration in the log only.
// The first opening of such a partition copies from the log what a consumer has yet to read.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "txn/internal/formats/log_record.h"
#include "txn/snapshot.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

// The event that an entry causes.
ConfigEvent EventOf(const LogRecord& record, Lsn lsn, const ConfigChange& change);

// Completes the history of such a partition, in one unsynced batch. Does
// nothing if that was done. Blocks. After a crash that loses the batch, the log still has its
// entries, because truncations are written later. Leaves out damaged entries, and logs them.
Status CompleteConfigHistory(const TransactionManagerDeps& deps);

}  // namespace quorate::txn::internal
