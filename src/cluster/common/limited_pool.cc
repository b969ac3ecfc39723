#include "cluster/common/limited_pool.h"

#include <utility>

#include "base/check.h"

namespace quorate::cluster {

LimitedPool::LimitedPool(env::StrandPool& pool, const env::Clock& clock, env::Metrics& metrics,
                         const std::string& name, int running_max)
    : state_(new State{
          .pool = pool,
          .clock = clock,
          .metrics = {metrics, name},
          .refused = metrics.GetCounter("quorate_tasks_refused_total",
                                        "Tasks that met a full queue.", {{"class", name}}),
          .running_max = running_max}) {
  QUORATE_CHECK(running_max > 0);
}

Status LimitedPool::Admit() {
  if (state_->unstarted < kWaitingMax) {
    return Ok();
  }
  state_->refused.Add();
  return Error(Code::kUnavailable, "too many calls wait on this node; try again later");
}

void LimitedPool::Post(env::Task task) {
  ++state_->unstarted;
  state_->metrics.waiting.Add(1);
  // Run() keeps the state alive.
  task = [&state = *state_, posted = state_->clock.Monotonic(), work = std::move(task)]() mutable {
    --state.unstarted;
    state.metrics.waiting.Add(-1);
    state.metrics.started.Add();
    state.metrics.wait_seconds.Add(
        std::chrono::duration<double>(state.clock.Monotonic() - posted).count());
    state.metrics.running.Add(1);
    std::move(work)();
    state.metrics.running.Add(-1);
  };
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
