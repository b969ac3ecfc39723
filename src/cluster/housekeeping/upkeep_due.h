// When a repository should be pruned, and a replica repacked. Both follow from stored data, so they hold for a closed
// replica, and after a restart.
//
// All functions block, and read no pack.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/partition/history_age.h"
#include "env/file_system.h"
#include "env/wall_clock.h"
#include "objects/object_store.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Since 1970. Nothing: there is no such work ahead.
using DueTime = std::optional<std::chrono::microseconds>;

struct PruneDue {
  bool any() const { return late || needs_stamp; }

  // For how much running time a pruning has been due: at most once a day, `grace` after the stamp of the oldest change that
  // the last pruning had to respect.
  std::optional<std::chrono::microseconds> late{};
  // At most once a day, and an hour after a change, so that one stamp covers many.
  bool needs_stamp = false;
};
// The same on every replica. `wall` only schedules the stamp.
Result<PruneDue> FindPruneDue(const txn::Snapshot& snapshot, std::chrono::microseconds grace,
                              const RunningTime& time, const env::WallClock& wall);
// The record for a pruning of this snapshot or a later one. Its Run::done is the PruneOptions::last_old of that pruning.
Result<PruneRecord::Run> PlanPruning(const txn::Snapshot& snapshot, std::chrono::microseconds grace,
                                     const RunningTime& time, const env::WallClock& wall);

// For the replica whose objects are in `root`. An open one is repacked earlier (housekeeping.h).
Result<DueTime> FindRepackDue(const txn::Snapshot& snapshot, env::FileSystem& files,
                              const std::string& root, const objects::ObjectStoreOptions& options,
                              std::chrono::microseconds now);

}  // namespace quorate::cluster
