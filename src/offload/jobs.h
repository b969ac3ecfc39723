// Jobs runs the background work of a node with a bucket, and reports its faults. Each job has a thread, because any of them
// may wait long for the bucket.
#pragma once

#include <atomic>
#include <chrono>
#include <list>
#include <string>

#include "base/mutex.h"
#include "cluster/common/condition.h"
#include "cluster/common/periodic_tasks.h"
#include "offload/parts.h"

namespace quorate::offload {

class Jobs {
 public:
  static constexpr int kThreads = 5;

  // Starts the jobs. `parts` outlives this object.
  Jobs(Parts& parts, const cluster::PeriodicTasks::Deps& deps);
  // Blocks. REQUIRES: a stop was requested on Place::cancelled.
  void Stop();

  // These two are safe from any thread, and do not block.
  void NoteFailedRead();
  cluster::Conditions FindConditions() const;

 private:
  Status Watch();
  Status CollectIfDue();
  Status Review();

  Parts& parts_;
  const cluster::PeriodicTasks::Deps deps_;
  std::list<cluster::PeriodicTasks> tasks_;
  std::atomic<bool> is_doubted_ = false;
  std::atomic<std::size_t> damaged_ = 0;
  std::atomic<bool> has_rival_ = false;

  // Each of these members belongs to one job.
  std::chrono::nanoseconds watched_at_{0};
  std::chrono::nanoseconds collected_at_{0};
  std::string collected_id_;
  bool had_damage_ = false;

  mutable Mutex mutex_;
  int failed_rounds_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::string round_failure_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::offload
