// When a repository should be pruned, and a replica repacked. Both follow from stored data, so they hold for a closed
// replica, and after a restart.
//
// All functions block, and read no pack. All times count from 1970. Nothing: there is no such work ahead.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/partition/history_age.h"
#include "env/file_system.h"
#include "objects/object_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

using DueTime = std::optional<std::chrono::microseconds>;

// At most once a day, `grace` after the oldest change that the last pruning had to respect. The same on every replica.
Result<DueTime> FindPruneDue(const txn::Snapshot& snapshot, std::chrono::microseconds grace,
                             std::chrono::microseconds now);
// The record for a pruning of this snapshot or a later one that keeps nothing from before the limit.
Result<PruneRecord> MakePruneRecord(const txn::Snapshot& snapshot, const AgeLimit& limit);

// For the replica whose objects are in `root`. An open one is repacked earlier (housekeeping.h).
Result<DueTime> FindRepackDue(const txn::Snapshot& snapshot, env::FileSystem& files,
                              const std::string& root, const objects::ObjectStoreOptions& options,
                              std::chrono::microseconds now);

}  // namespace quorate::cluster
