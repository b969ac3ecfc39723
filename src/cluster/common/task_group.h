// TaskGroup counts work that refers to its owner, so that a stop can wait for it. Safe from any thread.
#pragma once

#include <memory>
#include <utility>

#include "base/mutex.h"
#include "env/strand.h"

namespace quorate::cluster {

class TaskGroup {
  struct Leave {
    void operator()(TaskGroup* group) const { group->Add(-1); }
  };

 public:
  // A Ticket counts as running work until it is destroyed.
  using Ticket = std::unique_ptr<TaskGroup, Leave>;

  Ticket Enter() {
    Add(1);
    return Ticket(this);
  }

  // The task counts until it has run and is destroyed.
  template <class Pool>
  void Post(Pool& pool, env::Task task) {
    pool.Post([ticket = Enter(), task = std::move(task)]() mutable {
      const Ticket held = std::move(ticket);
      std::exchange(task, nullptr)();
    });
  }

  // Blocks until no ticket exists.
  void Wait() {
    const MutexLock lock(mutex_);
    while (tickets_ > 0) {
      changed_.Wait(mutex_);
    }
  }

 private:
  void Add(int change) {
    const MutexLock lock(mutex_);
    tickets_ += change;
    changed_.NotifyAll();
  }

  Mutex mutex_;
  ConditionVariable changed_;
  int tickets_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
