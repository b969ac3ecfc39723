// When a repository should be pruned, and a sweep that finds the ones nobody uses.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"
#include "env/file_system.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

// Once a day, as long as something may have been given up for `grace` since the last time. `last` and `now` are times
// since 1970.
bool IsPruneDue(const txn::Snapshot& snapshot, std::optional<std::chrono::microseconds> last,
                std::chrono::microseconds grace, std::chrono::microseconds now);

// Housekeeping prunes only what is open. This opens what is due, a few repositories at a time. Of the nodes that have a replica
// and run, the one with the lowest id does it: its replica then leads, and keeps the record.
//
// For one thread at a time. Blocks.
class PruneSweep {
 public:
  // All outlive it.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    Repositories& repositories;
    std::chrono::microseconds grace;
    std::function<std::string(PartitionId)> find_root;
    std::function<bool(NodeId)> is_alive;
  };
  explicit PruneSweep(Deps deps) : deps_(std::move(deps)) {}

  PruneSweep(const PruneSweep&) = delete;
  PruneSweep& operator=(const PruneSweep&) = delete;

  // Looks at the next `polls_max` repositories. A round over all begins once an hour.
  void Continue(std::size_t polls_max);

 private:
  Result<bool> IsDue(PartitionId partition) const;

  const Deps deps_;
  std::string after_;  // The names up to this one were looked at in this round.
  std::chrono::nanoseconds next_round_{};
};

}  // namespace quorate::cluster
