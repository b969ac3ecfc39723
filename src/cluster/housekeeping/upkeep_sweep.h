// UpkeepSweep finds the replicas of this node that are due for a stamp, pruning or repacking, and opens the closed ones, because
// Housekeeping works only on what is open. It reports how long the most overdue job of each kind has waited.
//
// A pass over all replicas begins at each start, and then hourly. The most overdue ones are opened first, a few at a time,
// and each at most once an hour. Every voter of a group may open it: the leader prunes, and its PruneRecord reaches all.
//
// One thread at a time may call it. Calls block.
#pragma once

#include <string>

#include "cluster/common/node_env.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/data_directory.h"
#include "cluster/housekeeping/housekeeping.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/scanner/replica_queue.h"

namespace quorate::cluster {

class UpkeepSweep {
 public:
  // The referenced objects must outlive the UpkeepSweep.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const DataDirectory& data;
    const PartitionRegistry& registry;
    const RunningTime& running_time;
    const Housekeeping& housekeeping;
    const ReplicaQueue::Deps& queues;
  };
  explicit UpkeepSweep(const Deps& deps) : deps_(deps) {}

  // Must be called every few seconds.
  void Continue();

 private:
  using FindDelay = Delay (UpkeepSweep::*)(const ScannedReplica&) const;

  ReplicaJob MakeJob(std::string name, FindDelay find_delay, ReplicaQueue& queue) const;
  Delay FindPruneDelay(const ScannedReplica& replica) const;
  Delay FindRepackDelay(const ScannedReplica& replica) const;

  const Deps deps_;
  ReplicaQueue prunes_{deps_.queues, MakeJob("prune", &UpkeepSweep::FindPruneDelay, prunes_)};
  ReplicaQueue repacks_{deps_.queues, MakeJob("repack", &UpkeepSweep::FindRepackDelay, repacks_)};
};

}  // namespace quorate::cluster
