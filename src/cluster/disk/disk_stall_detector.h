// DiskStallDetector judges each volume by the age of its oldest open write or sync (DiskTimes).
//
//   slow        a write of the store is 1 s old, or another one 2 s        the node should not lead (NodeHealth)
//   no answer   one is 5 s old and no sync has ended since, or it is 15 s  clients should use another node
//   hangs       the probe is 30 s old, no sync has ended since, and no     the owner may end the process
//               operation with much data can explain that
//
// docs/decisions/0043-disks-are-judged-by-single-operations.md. Safe from any thread. Nothing blocks.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "base/mutex.h"
#include "base/result.h"
#include "cluster/disk/disk_times.h"

namespace quorate::cluster {

class DiskStallDetector {
 public:
  static constexpr std::chrono::milliseconds kPeriod = DiskTimes::kPeriod;

  // `times` outlives the DiskStallDetector.
  explicit DiskStallDetector(DiskTimes& times) : times_(times) {}

  // Judges the volumes. Call it like DiskTimes::Tick(), on one strand that never waits for a disk.
  void Tick(std::chrono::milliseconds elapsed = kPeriod);
  // Returns whether the next Tick() must come after one period: a volume is slow, or has
  // an open operation.
  bool NeedsWatching() const;

  // Returns whether a volume is slow now, or was slow within the last ten seconds.
  bool IsSlow() const;
  // Fails with kUnavailable if a volume does not answer, so that clients should use another node.
  // The message names the volume.
  Status Check() const;
  bool Hangs() const;
  // Returns the typical time of a recent sync on the slowest volume, or 0 if it is not known.
  std::chrono::microseconds SyncTime() const;
  // Returns the typical time of a recent sync of the log, or 0 unless the log syncs many times a
  // second.
  std::chrono::microseconds BusyLogSyncTime() const;
  // Returns a text such as "its volume DIR/db (log) does not answer". The text is empty unless
  // IsSlow().
  std::string Problem() const;

 private:
  struct Verdict {
    std::string problem;
    std::string unanswered;  // The volumes that do not answer.
    bool hangs = false;
    bool is_busy = false;
    std::chrono::microseconds sync_time{0};
    std::chrono::microseconds log_sync_time{0};
  };

  DiskTimes& times_;
  // The time until each volume counts as fast again. Only Tick() uses it.
  std::map<std::string, std::chrono::milliseconds> slow_for_;
  mutable Mutex mutex_;
  Verdict verdict_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
