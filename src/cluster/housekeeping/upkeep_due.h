// These functions compute when a repository should be pruned, and when a replica should be
// repacked. Both times follow from stored data, so they also hold for a closed replica and after a
// restart.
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

// The time since 1970 at which work is due, or `nullopt` if no such work lies ahead.
using DueTime = std::optional<std::chrono::microseconds>;

struct PruneDue {
  bool any() const { return late || needs_stamp; }

  // The running time for which a pruning has been due. A pruning is due at most once a day, `grace`
  // after the stamp of the oldest change that the last pruning had to respect.
  std::optional<std::chrono::microseconds> late{};
  // True if a stamp is due. That happens at most once a day, and an hour after a change, so that
  // one stamp covers many changes.
  bool needs_stamp = false;
};
// Returns the same result on every replica. `wall` only schedules the stamp.
Result<PruneDue> FindPruneDue(const txn::Snapshot& snapshot, std::chrono::microseconds grace,
                              const RunningTime& time, const env::WallClock& wall);
// Returns the record for a pruning of this snapshot or a later one. Its Run::done is the
// PruneOptions::last_old of that pruning.
Result<PruneRecord::Run> PlanPruning(const txn::Snapshot& snapshot, std::chrono::microseconds grace,
                                     const RunningTime& time, const env::WallClock& wall);

// Returns when a repack is due for the replica whose objects are in `root`. An open replica is
// repacked earlier (housekeeping.h).
Result<DueTime> FindRepackDue(const txn::Snapshot& snapshot, env::FileSystem& files,
                              const std::string& root, const objects::ObjectStoreOptions& options,
                              std::chrono::microseconds now);

}  // namespace quorate::cluster
