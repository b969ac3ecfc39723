#include "cluster/common/limited_pool.h"

#include <utility>

#include "base/check.h"

namespace quorate::cluster {

LimitedPool::LimitedPool(env::StrandPool& pool, int running_max)
    : state_(new State{.pool = pool, .running_max = running_max}) {
  QUORATE_CHECK(running_max > 0);
}

void LimitedPool::Post(env::Task task) {
  {
    const MutexLock lock(state_->mutex);
    if (state_->running == state_->running_max) {
      state_->waiting.push_back(std::move(task));
      return;
    }
    ++state_->running;
  }
  Run(state_, std::move(task));
}

void LimitedPool::Run(const std::shared_ptr<State>& state, env::Task task) {
  state->pool.Post([state, task = std::move(task)]() mutable {
    std::move(task)();
    task = nullptr;  // What it captured goes before the next one runs.
    env::Task next;
    {
      const MutexLock lock(state->mutex);
      if (state->waiting.empty()) {
        --state->running;
        return;
      }
      next = std::move(state->waiting.front());
      state->waiting.pop_front();
    }
    Run(state, std::move(next));
  });
}

}  // namespace quorate::cluster
