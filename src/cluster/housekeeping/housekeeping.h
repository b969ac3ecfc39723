// Housekeeping joins the packs of open repositories, so that clones stay fast and files few. It also removes objects that
// no reference needs any more, and stamps the changes for that (history_age.h). UpkeepSweep opens the closed ones for it.
//
// One store at a time on each node, with low priority, and with a pause after each job that is some
// times as long as the job was. So housekeeping takes a small share of one processor, whatever the load.
// Only NewForks works beside that, because pushes wait for it.
//
// A replica stays awake while it waits for pruning or for the erasure of removed objects (Partition::awaits_upkeep()).
// After a failure it may sleep, and the sweep opens it again.
//
// Poll() and has_backlog() are called on one strand. Jobs run on a strand of the storage pool.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/housekeeping/new_forks.h"
#include "cluster/housekeeping/upkeep_due.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/running_time.h"
#include "cluster/partition/partition.h"
#include "env/strand.h"

namespace quorate::cluster {

class Housekeeping {
 public:
  // All references outlive it.
  struct Deps {
    const NodeEnv& env;
    const ArchiveLink& archive;
    const Catalog& catalog;
    RunningTime& running_time;
    std::chrono::microseconds grace;  // Objects that were not needed for so long are removed.
    // Whether relatives may be about to link the packs of the replica. Quick.
    std::function<bool(PartitionId)> expects_relatives;
  };
  explicit Housekeeping(Deps deps);

  Housekeeping(const Housekeeping&) = delete;
  Housekeeping& operator=(const Housekeeping&) = delete;

  // Given all open partitions now and then: starts a job if one is due and none runs.
  void Poll(const std::vector<std::shared_ptr<Partition>>& open);
  // Whether replicas stay awake for it, so that the next Poll() should come soon.
  bool has_backlog() const { return awake_ > 0; }

  // After the partitions have stopped, which ends a job early: waits until it has. Poll() must not
  // be called any more. Blocks; not on a thread of the pools.
  void Stop();
  // Any thread. A repository may need housekeeping although it has applied no entry.
  void ReconsiderAll() { reconsiders_ = true; }
  // Any thread. For how long an open replica has been due for a repack, as of the last Poll().
  std::chrono::nanoseconds longest_repack_wait() const { return longest_repack_wait_; }
  // Any thread. Why the last erasure of removed objects did not fit on the disk, by partition.
  std::map<PartitionId, std::string> ListShortages() const;

 private:
  struct Seen {
    Lsn applied;                       // At the last look.
    std::chrono::nanoseconds since{};  // When it was first seen.
    std::chrono::nanoseconds not_before{};
    bool done = false;      // Nothing to gain until something else is applied.
    bool is_asked = false;  // For all that a repack can gain, until one has run.
    // When `done` ends, because clones may make a repack pay.
    std::optional<std::chrono::nanoseconds> review{};
    int failures = 0;                                      // In a row.
    std::optional<std::chrono::nanoseconds> repack_due{};  // Since when.
    std::optional<std::chrono::nanoseconds> prune_due{};   // The same.
    std::chrono::nanoseconds prune_poll{};  // When to look again whether something may be removed.
    Lsn drop{};                             // The newest entry that has removed objects.
    int repacks_left = 0;                   // So many more attempts keep it awake.
  };
  struct Outcome {
    bool pruned = false;  // Or it cannot be done for now.
    bool repacked = false;
    bool was_thrifty = false;
    bool failed = false;
    bool idle = false;    // The repack found nothing that can be done now.
    bool erases = false;  // Removed objects still wait for their erasure.
  };

  void NoteOutcome(std::chrono::nanoseconds now);
  void ForgetClosed(const std::vector<std::shared_ptr<Partition>>& open);
  void Review(Partition& partition, std::chrono::nanoseconds now, int& looks);
  PruneDue FindDue(Partition& partition) const;
  void Choose(std::vector<std::shared_ptr<Partition>> open, std::chrono::nanoseconds now);
  bool MayPrune(Partition& partition, const Seen& seen) const;
  bool KeepsPacksForRelatives(Partition& partition) const;
  static bool MayBeThrifty(Partition& partition, const Seen& seen);
  bool IsRepackDue(Partition& partition, Seen& seen, std::chrono::nanoseconds now);
  void Start(std::shared_ptr<Partition> partition, bool prunes);
  Status TryPrune(Partition& partition) const;
  Status Prune(Partition& partition) const;
  void Repack(Partition& partition);
  void NoteShortage(PartitionId partition, std::optional<std::string> reason);

  const Deps deps_;
  env::Counter& runs_;
  env::Counter& failures_;
  const std::unique_ptr<env::Strand> strand_;
  NewForks new_forks_;

  // Used by Poll() alone.
  std::map<PartitionId, Seen> seen_;
  PartitionId last_{};  // That had a job.
  std::size_t awake_ = 0;
  // The job owns these two while `running_` is set, and Poll() otherwise.
  std::optional<Outcome> outcome_;
  std::chrono::nanoseconds pause_until_{0};
  std::atomic<bool> running_{false};
  std::atomic<bool> reconsiders_{false};
  std::atomic<std::chrono::nanoseconds> longest_repack_wait_{};

  mutable Mutex mutex_;
  std::map<PartitionId, std::string> shortages_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
