// LimitedPool runs tasks on a pool, but never more than so many at once, so that long ones leave
// threads to others. The rest wait, first in, first out.
//
// Safe from any thread. Tasks may outlive it.
#pragma once

#include <deque>
#include <memory>

#include "base/mutex.h"
#include "env/strand.h"

namespace quorate::cluster {

class LimitedPool {
 public:
  // `pool` outlives it and its tasks. `running_max` is at least 1.
  LimitedPool(env::StrandPool& pool, int running_max);

  LimitedPool(const LimitedPool&) = delete;
  LimitedPool& operator=(const LimitedPool&) = delete;

  // The queue has no bound of its own.
  void Post(env::Task task);

 private:
  struct State {
    env::StrandPool& pool;
    const int running_max;
    Mutex mutex{};  // Guards what follows.
    int running QUORATE_GUARDED_BY(mutex) = 0;
    std::deque<env::Task> waiting QUORATE_GUARDED_BY(mutex){};
  };

  static void Run(const std::shared_ptr<State>& state, env::Task task);

  const std::shared_ptr<State> state_;
};

}  // namespace quorate::cluster
