// What a partition does before its log starts: finds how far it was applied, and redoes what the
// file system may have lost although the store says it was applied: the objects above the synced
// position.
#pragma once

#include <memory>

#include "base/ids.h"
#include "base/result.h"
#include "log/log_store.h"
#include "txn/internal/verification/conflict_window.h"
#include "txn/transaction_manager.h"

namespace quorate::txn::internal {

struct Recovered {
  Position applied;
  Lsn objects_durable;
  std::uint64_t history_hash = 0;
  log::StoredLog log;
  std::unique_ptr<ConflictWindow> window;  // With the tail of what is applied.
};

// Blocks. Reads the log once, above what is applied and durable. kCorruption: it lacks what must be
// redone, or is damaged there.
Result<Recovered> Recover(const TransactionManagerDeps& deps, const WindowBounds& bounds);

// The window of a replica that has applied up to `applied`, read from its log. As much of the tail
// as the log still has; nothing of it if the log cannot be read, which nobody needs it for.
std::unique_ptr<ConflictWindow> ReadWindow(const log::LogStore& logs, StorageId storage_id,
                                           Lsn applied, const WindowBounds& bounds);

// Only the objects, for a replica that will not run. Blocks.
Status RedoStoredObjects(StorageId storage_id, const log::SettledState& state,
                         const log::LogStore& logs, objects::PackInstaller& packs);

}  // namespace quorate::txn::internal
