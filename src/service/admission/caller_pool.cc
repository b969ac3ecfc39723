#include "service/admission/caller_pool.h"

#include <chrono>

namespace quorate::service {

void PoolShares::Post(const std::string& caller, env::Task task) {
  Shares::iterator share;
  {
    const MutexLock lock(mutex_);
    share = shares_.try_emplace(caller).first;
    if (share->second.posted == share_) {
      share->second.waiting.emplace_back(std::move(task), clock_.Monotonic());
      metrics_.waiting.Add(1);
      return;
    }
    ++share->second.posted;
    metrics_.used.Add(1);
  }
  Start(share, std::move(task));
}

void PoolShares::Start(Shares::iterator share, env::Task task) {
  pool_.Post([self = shared_from_this(), share, task = std::move(task)]() mutable {
    std::move(task)();
    if (env::Task next = self->TakeNext(share)) {
      self->Start(share, std::move(next));  // At the end of the pool's queue.
    }
  });
}

env::Task PoolShares::TakeNext(Shares::iterator share) {
  const MutexLock lock(mutex_);
  if (share->second.waiting.empty()) {
    metrics_.used.Add(-1);
    if (--share->second.posted == 0) {
      shares_.erase(share);
    }
    return nullptr;
  }
  auto [task, arrived] = std::move(share->second.waiting.front());
  share->second.waiting.pop_front();
  metrics_.waiting.Add(-1);
  metrics_.wait_seconds.Observe(
      std::chrono::duration<double>(clock_.Monotonic() - arrived).count());
  return std::move(task);
}

}  // namespace quorate::service
