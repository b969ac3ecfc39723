// UpkeepSweep finds the replicas of this node that are due for a stamp, pruning or repacking, and opens the closed ones, because
// Housekeeping works only on what is open. It reports how long the most overdue job of each kind has waited.
//
// A round over all replicas begins at each start, and then hourly. The most overdue ones are opened first, a few at a time,
// and each once in a round. Every voter of a group may do that: the leader prunes, and its PruneRecord reaches all.
//
// For one thread at a time. Blocks.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/housekeeping/housekeeping.h"
#include "cluster/housekeeping/upkeep_due.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"

namespace quorate::cluster {

class UpkeepSweep {
 public:
  // All outlive it.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const NodeStores& stores;
    const DataDirectory& data;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    Repositories& repositories;
    const RunningTime& running_time;
    const Housekeeping& housekeeping;
  };
  explicit UpkeepSweep(const Deps& deps) : deps_(deps) {}

  UpkeepSweep(const UpkeepSweep&) = delete;
  UpkeepSweep& operator=(const UpkeepSweep&) = delete;

  // Every few seconds.
  void Continue();

 private:
  // Only times that have passed.
  struct Overdue {
    DueTime prune{};
    DueTime repack{};
    // It was opened for that job in this round.
    bool prune_tried = false;
    bool repack_tried = false;
  };

  void Search();
  void OpenSome();
  std::chrono::microseconds FindLongestWait(DueTime Overdue::*job);
  // Brings `overdue_` up to date for one replica.
  void Review(PartitionId partition);
  Result<Overdue> FindOverdue(PartitionId partition) const;

  const Deps deps_;
  std::string after_;  // The names up to this one were looked at in this round.
  std::chrono::nanoseconds next_round_{};
  std::map<PartitionId, Overdue> overdue_;
  std::set<PartitionId> waiting_;  // Opened here, and not through housekeeping yet.
};

}  // namespace quorate::cluster
