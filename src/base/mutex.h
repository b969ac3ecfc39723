// Mutex, MutexLock and ConditionVariable: like those of the standard library, but clang checks
// their use. A member that is marked QUORATE_GUARDED_BY(mutex_) can be used only while mutex_ is
// locked, and a function that is marked QUORATE_REQUIRES(mutex_) can be called only then.
//
// Clang looks at each function by itself. A lambda that runs under the lock of its caller needs
// QUORATE_REQUIRES too.
#pragma once

#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <ctime>
#include <mutex>

#include "base/check.h"
#include "base/thread_annotations.h"

namespace quorate {

// Returns how many mutexes this thread holds after `change`. Never inlined, because a fiber would
// keep the counter's address when it moves to another thread.
[[gnu::noinline]] inline int CountHeldMutexes(int change = 0) {
  thread_local int held = 0;
  return held += change;
}

class QUORATE_CAPABILITY("mutex") Mutex {
 public:
  Mutex() = default;
  Mutex(const Mutex&) = delete;
  Mutex& operator=(const Mutex&) = delete;

  void Lock() QUORATE_ACQUIRE() {
    mutex_.lock();
    if constexpr (kChecksThreads) {
      CountHeldMutexes(1);
    }
  }
  void Unlock() QUORATE_RELEASE() {
    mutex_.unlock();
    if constexpr (kChecksThreads) {
      CountHeldMutexes(-1);
    }
  }

 private:
  friend class ConditionVariable;
  std::mutex mutex_;
};

// Locks until the end of its block.
class QUORATE_SCOPED_CAPABILITY MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) QUORATE_ACQUIRE(mutex) : mutex_(mutex) { mutex_.Lock(); }
  ~MutexLock() QUORATE_RELEASE() {
    if (locked_) {
      mutex_.Unlock();
    }
  }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

  // For work in between that must not hold the lock.
  void Unlock() QUORATE_RELEASE() {
    mutex_.Unlock();
    locked_ = false;
  }
  void Lock() QUORATE_ACQUIRE() {
    mutex_.Lock();
    locked_ = true;
  }

 private:
  Mutex& mutex_;
  bool locked_ = true;
};

// Wait for it in a loop that looks whether it is true now.
class ConditionVariable {
 public:
  void Wait(Mutex& mutex) QUORATE_REQUIRES(mutex) {
    std::unique_lock lock(mutex.mutex_, std::adopt_lock);
    changed_.wait(lock);
    lock.release();
  }
  // Returns false if `deadline` has passed. A libstdc++ that was built for an old C library, such as conda-forge's, waits by the
  // wall clock in wait_until(). Setting that clock back would then stop all timers.
  bool WaitUntil(Mutex& mutex, std::chrono::steady_clock::time_point deadline)
      QUORATE_REQUIRES(mutex) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(deadline);
    const timespec until{.tv_sec = seconds.time_since_epoch().count(),
                         .tv_nsec = (deadline - seconds).count()};
    return ::pthread_cond_clockwait(changed_.native_handle(), mutex.mutex_.native_handle(),
                                    CLOCK_MONOTONIC, &until) == 0;
  }
  void NotifyOne() { changed_.notify_one(); }
  void NotifyAll() { changed_.notify_all(); }

 private:
  std::condition_variable changed_;
};

}  // namespace quorate
