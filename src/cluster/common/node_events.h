// NodeEvents remembers the faults that this process has repaired by itself, so that `cluster status` can report them: a
// disk that needed a repair may need a person next. It keeps the last ten, for a day, in memory.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "cluster/common/descriptions.h"
#include "env/clock.h"

namespace quorate::cluster {

class NodeEvents {
 public:
  // `clock` outlives the NodeEvents.
  explicit NodeEvents(const env::Clock& clock) : clock_(clock) {}

  void Add(std::string what) {
    const MutexLock lock(mutex_);
    events_.emplace_back(clock_.Monotonic(),
                         NodeEvent{.time = clock_.WallUnix().count(), .what = std::move(what)});
    if (events_.size() > kEventsMax) {
      events_.pop_front();
    }
  }

  std::vector<NodeEvent> List() const {
    std::vector<NodeEvent> recent;
    const MutexLock lock(mutex_);
    for (const auto& [added, event] : events_) {
      if (clock_.Monotonic() - added < std::chrono::days(1)) {
        recent.push_back(event);
      }
    }
    return recent;
  }

 private:
  static constexpr std::size_t kEventsMax = 10;

  const env::Clock& clock_;
  mutable Mutex mutex_;
  std::deque<std::pair<std::chrono::nanoseconds, NodeEvent>> events_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
