#include "env/posix/thread_pool.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/mutex.h"

namespace quorate::env {

// State shared by the threads. Strands hold it too, so that a late Post() finds a stopped queue
// instead of freed memory.
class ThreadPool::Queue {
 public:
  explicit Queue(ThreadPoolOptions options)
      : options_(std::move(options)), workers_(static_cast<std::size_t>(options_.threads)) {
    const MutexLock lock(mutex_);
    StartThread();
  }

  void Post(Task task) {
    const auto now = std::chrono::steady_clock::now();
    MutexLock lock(mutex_);
    if (stopping_) {
      return;
    }
    tasks_.push_back({.task = std::move(task), .posted = now});
    Worker* const next = CallWorker();
    lock.Unlock();
    if (next != nullptr) {
      next->wake.NotifyOne();
    }
  }

  PoolLoad load() {
    const MutexLock lock(mutex_);
    load_.waiting = tasks_.size();
    return load_;
  }

  void Stop() {
    const MutexLock lock(mutex_);
    stopping_ = true;
    for (Worker* worker : idle_) {
      worker->wake.NotifyOne();
    }
    while (load_.threads > 0) {
      ended_.Wait(mutex_);
    }
    for (Worker& worker : workers_) {
      worker.thread = {};
    }
  }

 private:
  struct Queued {
    Task task;
    std::chrono::steady_clock::time_point posted;
  };
  struct Worker {
    ConditionVariable wake;
    bool alive = false;
    Thread thread;
  };

  void StartThread() QUORATE_REQUIRES(mutex_) {
    const auto worker = std::ranges::find(workers_, false, &Worker::alive);
    worker->thread = Thread(
        fmt::format("{}-{}", options_.name, worker - workers_.begin()),
        [this, worker] { Run(*worker); }, options_.blocking);
    worker->alive = true;
    called_ = &*worker;
    ++load_.threads;
  }

  void Run(Worker& self) {
    MutexLock lock(mutex_);
    called_ = nullptr;
    while (WaitForTask(self)) {
      Task task = std::move(tasks_.front().task);
      load_.waited += std::chrono::steady_clock::now() - tasks_.front().posted;
      tasks_.pop_front();
      ++load_.started;
      ++load_.running;
      Worker* const next = CallWorker();
      lock.Unlock();
      if (next != nullptr) {
        next->wake.NotifyOne();
      }
      std::move(task)();
      task = nullptr;  // Destroys the task's captures outside of the lock.
      lock.Lock();
      --load_.running;
    }
    self.alive = false;
    --load_.threads;
    ended_.NotifyAll();
  }

  // Returns false if the thread is to end.
  bool WaitForTask(Worker& self) QUORATE_REQUIRES(mutex_) {
    while (tasks_.empty() && !stopping_) {
      // The first thread never ends, so it needs no timer.
      const bool stays = &self == &workers_.front();
      bool expired = false;
      idle_.insert(std::ranges::upper_bound(idle_, &self, std::greater<>()), &self);
      if (stays) {
        self.wake.Wait(mutex_);
      } else {
        expired =
            !self.wake.WaitUntil(mutex_, std::chrono::steady_clock::now() + options_.idle_timeout);
      }
      if (called_ == &self) {
        called_ = nullptr;
      } else {
        std::erase(idle_, &self);
      }
      if (expired) {
        break;
      }
    }
    return !tasks_.empty();
  }

  // Calls one thread at a time. That thread calls the next one if more tasks wait, so that a burst
  // of posts costs a few system calls instead of one each. Returns the worker to notify, or null.
  Worker* CallWorker() QUORATE_REQUIRES(mutex_) {
    if (tasks_.empty() || called_ != nullptr) {
      return nullptr;
    }
    if (!idle_.empty()) {
      called_ = idle_.back();
      idle_.pop_back();
      return called_;
    }
    try {
      if (load_.threads < options_.threads) {
        StartThread();
      }
    } catch (const std::system_error&) {
      // The next task tries again.
    }
    return nullptr;
  }

  const ThreadPoolOptions options_;
  Mutex mutex_;
  ConditionVariable ended_;
  std::deque<Queued> tasks_ QUORATE_GUARDED_BY(mutex_);
  std::vector<Worker> workers_ QUORATE_GUARDED_BY(mutex_);
  // The lowest worker is last and is called first, so that a light load lets the others expire.
  std::vector<Worker*> idle_ QUORATE_GUARDED_BY(mutex_);
  Worker* called_ QUORATE_GUARDED_BY(mutex_) = nullptr;  // Notified or started, and not up yet.
  PoolLoad load_ QUORATE_GUARDED_BY(mutex_);
  bool stopping_ QUORATE_GUARDED_BY(mutex_) = false;
};

// A strand is in the pool's queue at most once. After a burst of tasks it goes to the end of the
// queue, so that thousands of strands share the threads fairly.
class ThreadPool::PoolStrand final : public Strand {
 public:
  explicit PoolStrand(std::shared_ptr<Queue> queue) : state_(std::make_shared<State>()) {
    state_->queue = std::move(queue);
  }

  void Post(Task task) override {
    bool wake = false;
    {
      const MutexLock lock(state_->mutex);
      state_->tasks.push_back(std::move(task));
      wake = !std::exchange(state_->scheduled, true);
    }
    if (wake) {
      Schedule(state_);
    }
  }

  void AssertCurrent() const override {
    QUORATE_CHECK(state_->runner == std::this_thread::get_id());
  }

 private:
  static constexpr int kBurst = 64;

  struct State {
    std::shared_ptr<Queue> queue;
    Mutex mutex;
    std::deque<Task> tasks QUORATE_GUARDED_BY(mutex);
    bool scheduled QUORATE_GUARDED_BY(mutex) = false;
    std::atomic<std::thread::id> runner{};
  };

  static void Schedule(const std::shared_ptr<State>& state) {
    state->queue->Post([state] { RunBurst(state); });
  }

  static void RunBurst(const std::shared_ptr<State>& state) {
    state->runner = std::this_thread::get_id();
    for (int i = 0; i < kBurst; ++i) {
      Task task;
      {
        const MutexLock lock(state->mutex);
        if (state->tasks.empty()) {
          state->runner = std::thread::id();
          state->scheduled = false;
          return;
        }
        task = std::move(state->tasks.front());
        state->tasks.pop_front();
      }
      std::move(task)();
    }
    state->runner = std::thread::id();
    Schedule(state);
  }

  std::shared_ptr<State> state_;
};

ThreadPool::ThreadPool(const ThreadPoolOptions& options) {
  QUORATE_CHECK(options.threads > 0);
  QUORATE_CHECK(options.name.size() <= 12);
  queue_ = std::make_shared<Queue>(options);
}

ThreadPool::~ThreadPool() {
  Stop();
}

std::unique_ptr<Strand> ThreadPool::NewStrand() {
  return std::make_unique<PoolStrand>(queue_);
}

void ThreadPool::Post(Task task) {
  queue_->Post(std::move(task));
}

PoolLoad ThreadPool::load() const {
  return queue_->load();
}

void ThreadPool::Stop() {
  queue_->Stop();
}

}  // namespace quorate::env
