// Rest knows whether a node has nothing to do, so that its periodic tasks can run less often.
//
// Each event that may give a task work calls Disturb(), and so does each task that has work left.
// The node rests when it has not been disturbed for kAwakeFor. Only the delay of work depends on
// this: every task still runs at rest (docs/decisions/0094-a-node-rests.md).
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"

namespace quorate::cluster {

class Rest {
 public:
  // More than a second, so that a task of that period can keep the node awake.
  static constexpr std::chrono::milliseconds kAwakeFor{1100};

  // `clock` outlives the Rest.
  explicit Rest(const env::Clock& clock) : clock_(clock) {}

  void Disturb() {
    disturbed_at_ = clock_.Monotonic();
    if (has_sleepers_ && has_sleepers_.exchange(false)) {
      const MutexLock lock(mutex_);
      for (const auto& [owner, wake] : sleepers_) {
        wake();
      }
    }
  }
  void DisturbIf(bool has_work) {
    if (has_work) {
      Disturb();
    }
  }

  bool resting() const { return clock_.Monotonic() - disturbed_at_.load() >= kAwakeFor; }
  // Returns resting(). If that is true, the next Disturb() calls the subscribers.
  bool TryToSleep() {
    if (!resting()) {
      return false;
    }
    has_sleepers_ = true;
    return resting();  // A Disturb() in between may have missed the flag.
  }

  // `wake` runs inside Disturb(), whose caller may hold any mutex. It never runs after Unsubscribe().
  void Subscribe(const void* owner, std::function<void()> wake) {
    const MutexLock lock(mutex_);
    sleepers_.emplace_back(owner, std::move(wake));
  }
  void Unsubscribe(const void* owner) {
    const MutexLock lock(mutex_);
    std::erase_if(sleepers_, [owner](const auto& sleeper) { return sleeper.first == owner; });
  }

  // The node's tasks count their periods from this time, so that they wake a thread together.
  std::chrono::nanoseconds origin() const { return origin_; }

 private:
  const env::Clock& clock_;
  const std::chrono::nanoseconds origin_ = clock_.Monotonic();
  std::atomic<std::chrono::nanoseconds> disturbed_at_{origin_};
  std::atomic<bool> has_sleepers_{false};

  Mutex mutex_;
  std::vector<std::pair<const void*, std::function<void()>>> sleepers_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
