// NewForks removes the inherited objects of the forks that this node leads.
//
// Clients wait for the removal, so it runs beside other housekeeping, and takes one fork after the other
// without a pause. Two origins are served at once, so that the first fork of a large one delays no
// other fork. The forks of one origin take turns, because each uses what the one before has read.
//
// Safe from any thread. Jobs run on the remote pool, because they wait for a second witness.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/common/task_group.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition.h"

namespace quorate::cluster {

class NewForks {
 public:
  // `env` and `catalog` must outlive this object. `prune` may block, and must not throw.
  NewForks(const NodeEnv& env, const Catalog& catalog, std::function<Status(Partition&)> prune);

  NewForks(const NewForks&) = delete;
  NewForks& operator=(const NewForks&) = delete;

  // Must be called periodically with all open partitions.
  void Poll(const std::vector<std::shared_ptr<Partition>>& open);
  // Returns whether a job for the fork is waiting or running.
  bool HasJob(PartitionId fork) const;
  // Works like Housekeeping::Stop().
  void Stop();

 private:
  struct Job {
    PartitionId id;
    PartitionId origin;
    std::weak_ptr<Partition> fork;
  };
  struct Attempts {
    bool has_job = false;
    int failures = 0;  // The number of consecutive failures.
    Lsn applied{};     // The applied position before the last attempt.
    std::chrono::nanoseconds not_before{};
  };

  void StartJobs() QUORATE_REQUIRES(mutex_);
  Status Run(const Job& job) const;
  void Finish(const Job& job, const Status& pruned);

  const NodeEnv& env_;
  const Catalog& catalog_;
  const std::function<Status(Partition&)> prune_;
  TaskGroup running_;
  mutable Mutex mutex_;
  std::map<PartitionId, Attempts> attempts_ QUORATE_GUARDED_BY(mutex_);
  std::deque<Job> waiting_ QUORATE_GUARDED_BY(mutex_);
  std::set<PartitionId> busy_origins_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
