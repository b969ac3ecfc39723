// Housekeeping joins the packs of repositories that receive pushes, so that clones stay fast and files
// few. It also removes objects that no reference needs any more. Nobody has to ask for it.
//
// One store at a time on each node, with low priority, and with a pause after each job that is some
// times as long as the job was. So housekeeping takes a small share of one processor, whatever the load.
// Only the pruning of a new fork ignores the pause, because pushes wait for it.
//
// Poll() is called on one strand. Jobs run on a strand of the storage pool.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/thread_annotations.h"
#include "cluster/common/node_env.h"
#include "cluster/partition/partition.h"
#include "env/strand.h"

namespace quorate::cluster {

class Housekeeping {
 public:
  // `env` and `archive` outlive it. Objects that nobody has needed for `grace` are removed, unless `may_prune` says why not.
  // `prunes`: whether to remove objects now, which is quick. `may_prune` is asked before it is done.
  Housekeeping(const NodeEnv& env, const ArchiveLink& archive, std::chrono::microseconds grace,
               std::function<bool()> prunes, std::function<Status()> may_prune);

  Housekeeping(const Housekeeping&) = delete;
  Housekeeping& operator=(const Housekeeping&) = delete;

  // Given all open partitions now and then: starts a job if one is due and none runs.
  void Poll(const std::vector<std::shared_ptr<Partition>>& open);

  // After the partitions have stopped, which ends a job early: waits until it has. Poll() must not
  // be called any more. Blocks; not on a thread of the pools.
  void Stop();
  // Any thread. A repository may need housekeeping although it has applied no entry.
  void ReconsiderAll() { reconsiders_ = true; }

 private:
  struct Seen {
    Lsn applied;                       // At the last look.
    std::chrono::nanoseconds since{};  // When it was first seen.
    std::chrono::nanoseconds not_before{};
    bool done = false;  // Nothing to gain until something else is applied.
    Lsn hurried{};      // The applied entry at which it last went first as a new fork.
    int failures = 0;
    std::chrono::nanoseconds prune_poll{};  // When to look again whether something may be removed.
  };

  void ForgetClosed(const std::vector<std::shared_ptr<Partition>>& open);
  bool GoesFirst(Partition& partition);
  bool IsDue(Partition& partition, Seen& seen, std::chrono::nanoseconds now);
  void Start(std::shared_ptr<Partition> partition, bool prunes);
  void Run(Partition& partition);
  bool IsPruneDue(Partition& partition, Seen& seen, std::chrono::nanoseconds now) const;
  void Prune(Partition& partition);

  const NodeEnv env_;
  const ArchiveLink& archive_;
  const std::chrono::microseconds grace_;
  const std::function<bool()> prunes_;
  const std::function<Status()> may_prune_;
  env::Counter& runs_;
  env::Counter& failures_;
  const std::unique_ptr<env::Strand> strand_;

  std::map<PartitionId, Seen> seen_;  // Used by Poll() alone.
  PartitionId last_{};                // That had a job.
  // Written by a job when it ends, read by Poll().
  std::atomic<bool> running_{false};
  std::atomic<std::chrono::nanoseconds::rep> pause_until_{0};
  std::atomic<bool> reconsiders_{false};
  std::atomic<bool> failed_{false};
  std::atomic<bool> idle_{false};  // It found nothing that can be done now.
};

}  // namespace quorate::cluster
