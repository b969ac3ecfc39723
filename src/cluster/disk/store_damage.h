// StoreDamage remembers that a read of the node's store has failed, or that a volume has lost its mark, for the status of the cluster.
//
// A wrong checksum counts until the process ends. Any other error may pass, and counts for ten minutes.
//
// Safe from any thread.
#pragma once

#include <chrono>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"

namespace quorate::cluster {

class StoreDamage {
 public:
  // `clock` outlives the StoreDamage.
  explicit StoreDamage(const env::Clock& clock) : clock_(clock) {}

  // Returns whether the damage is new.
  bool Note(const Error& error) {
    const std::chrono::nanoseconds now = clock_.Monotonic();
    const MutexLock lock(mutex_);
    const bool is_new = now >= until_;
    if (until_ != kForGood) {
      until_ = error.code() == Code::kCorruption ? kForGood : now + std::chrono::minutes(10);
    }
    return is_new;
  }

  bool found() const {
    const MutexLock lock(mutex_);
    return clock_.Monotonic() < until_;
  }

 private:
  static constexpr std::chrono::nanoseconds kForGood = std::chrono::nanoseconds::max();

  const env::Clock& clock_;
  mutable Mutex mutex_;
  std::chrono::nanoseconds until_ QUORATE_GUARDED_BY(mutex_) = std::chrono::nanoseconds::min();
};

}  // namespace quorate::cluster
