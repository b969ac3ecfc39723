// LimitedPool runs tasks on a pool, but never more than `running_max` at once, so that long tasks
// leave threads to other work. The remaining tasks wait, first in, first out.
//
// Safe from any thread. Tasks may outlive it.
#pragma once

#include <atomic>
#include <deque>
#include <limits>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/queue_metrics.h"
#include "env/strand.h"

namespace quorate::cluster {

class LimitedPool {
 public:
  static constexpr int kWaitingMax = 10'000;

  // The references outlive the LimitedPool and its tasks. `name` is the pool's class in the
  // metrics.
  LimitedPool(env::StrandPool& pool, const env::Clock& clock, env::Metrics& metrics,
              const std::string& name, int running_max = std::numeric_limits<int>::max());

  LimitedPool(const LimitedPool&) = delete;
  LimitedPool& operator=(const LimitedPool&) = delete;

  // Fails with kUnavailable if kWaitingMax tasks are waiting. Call it before Post(), unless the
  // tasks have a bound of their own, such as one for each partition.
  Status Admit();
  void Post(env::Task task);

 private:
  struct State {
    env::StrandPool& pool;
    const env::Clock& clock;
    const env::QueueMetrics metrics;
    env::Counter& refused;
    const int running_max;
    std::atomic<int> unstarted = 0;  // The number of tasks in `waiting` or in the queue of `pool`.
    Mutex mutex{};                   // The mutex guards the members below.
    int running QUORATE_GUARDED_BY(mutex) = 0;
    std::deque<env::Task> waiting QUORATE_GUARDED_BY(mutex){};
  };

  static void Run(const std::shared_ptr<State>& state, env::Task task);

  const std::shared_ptr<State> state_;
};

}  // namespace quorate::cluster
