// Housekeeping repacks open repositories, so that clones stay fast and the number of files stays
// low. It also prunes objects that no reference needs any more, and stamps the changes for that
// purpose (history_age.h). UpkeepSweep opens closed repositories for it.
//
// Each node works on one object store at a time, with low priority. After each job it pauses for a
// multiple of the job's duration. Housekeeping therefore takes a small share of one processor,
// whatever the load. Only NewForks runs concurrently, because pushes wait for it.
//
// A replica stays awake while it waits for pruning or for the erasure of removed objects
// (Partition::awaits_upkeep()). After a failure it may sleep, and the sweep opens it again.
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
  // The referenced objects must outlive the Housekeeping.
  struct Deps {
    const NodeEnv& env;
    const ArchiveLink& archive;
    const Catalog& catalog;
    RunningTime& running_time;
    // Objects are removed after they were not needed for this long.
    std::chrono::microseconds grace;
    // Returns whether related repositories may be about to link the packs of the replica. It must
    // be quick.
    std::function<bool(PartitionId)> expects_relatives;
  };
  explicit Housekeeping(Deps deps);

  Housekeeping(const Housekeeping&) = delete;
  Housekeeping& operator=(const Housekeeping&) = delete;

  // Starts a job if one is due and none is running. Must be called periodically with all open
  // partitions.
  void Poll(const std::vector<std::shared_ptr<Partition>>& open);
  // Returns whether replicas stay awake for housekeeping, so that the next Poll() should come soon.
  bool has_backlog() const { return awake_ > 0; }

  // Waits until the running job has ended. Must be called after the partitions have stopped, which
  // ends a job early. Poll() must not be called afterwards. Blocks, and must not be called on a
  // thread of the pools.
  void Stop();
  // Has Poll() examine all repositories again, because one may need housekeeping although it has
  // applied no entry. Safe from any thread.
  void ReconsiderAll() { reconsiders_ = true; }
  // Returns the longest time for which an open replica has been due for a repack, as of the last
  // Poll(). Safe from any thread.
  std::chrono::nanoseconds longest_repack_wait() const { return longest_repack_wait_; }
  // Returns, for each partition, why the last erasure of removed objects did not fit on the disk.
  // Safe from any thread.
  std::map<PartitionId, std::string> ListShortages() const;

 private:
  struct Seen {
    Lsn applied;                       // The applied position at the last review.
    std::chrono::nanoseconds since{};  // The time when `applied` was first seen.
    std::chrono::nanoseconds not_before{};
    bool done = false;  // True if there is nothing to gain until another entry is applied.
    // True from a request for upkeep until a repack has run that gains all it can.
    bool is_asked = false;
    // The time at which `done` is reset, because clones may make a repack worthwhile.
    std::optional<std::chrono::nanoseconds> review{};
    int failures = 0;  // The number of consecutive failures.
    // The time since which a repack has been due.
    std::optional<std::chrono::nanoseconds> repack_due{};
    // The time since which a pruning has been due.
    std::optional<std::chrono::nanoseconds> prune_due{};
    // The time of the next check whether something may be removed.
    std::chrono::nanoseconds prune_poll{};
    Lsn drop{};  // The newest entry that has removed objects.
    // The number of further repack attempts for which the replica stays awake.
    int repacks_left = 0;
  };
  struct Outcome {
    bool pruned = false;  // True if the job has pruned, or if pruning is impossible for now.
    bool repacked = false;
    bool was_thrifty = false;
    bool failed = false;
    bool idle = false;    // True if the repack found nothing that can be done now.
    bool erases = false;  // True if removed objects still wait for their erasure.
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

  // Only Poll() uses the next three members.
  std::map<PartitionId, Seen> seen_;
  PartitionId last_{};  // The partition that had the last job.
  std::size_t awake_ = 0;
  // The job owns the next two members while `running_` is set. Otherwise Poll() owns them.
  std::optional<Outcome> outcome_;
  std::chrono::nanoseconds pause_until_{0};
  std::atomic<bool> running_{false};
  std::atomic<bool> reconsiders_{false};
  std::atomic<std::chrono::nanoseconds> longest_repack_wait_{};

  mutable Mutex mutex_;
  std::map<PartitionId, std::string> shortages_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
