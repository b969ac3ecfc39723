#include "env/wait.h"

#include <algorithm>

#include "env/thread.h"

namespace quorate::env {

Cancelled OnStop(std::stop_token token) {
  return [token = std::move(token)] { return token.stop_requested(); };
}

void Event::Set() {
  MutexLock lock(mutex_);
  is_set_ = true;
  lock.Unlock();
  changed_.NotifyAll();
}

bool Event::Wait(const WaitLimit& limit) {
  AssertMayBlock();
  const std::chrono::nanoseconds step =
      limit.cancelled ? std::chrono::milliseconds(100) : std::chrono::hours(24);
  const auto begun = std::chrono::steady_clock::now();
  for (auto now = begun;;) {
    {
      const MutexLock lock(mutex_);
      const auto until = now + std::min(step, limit.timeout - (now - begun));
      while (!is_set_ && until > now && changed_.WaitUntil(mutex_, until)) {
      }
      if (is_set_) {
        return true;
      }
    }
    now = std::chrono::steady_clock::now();
    if (now - begun >= limit.timeout || (limit.cancelled && limit.cancelled())) {
      return false;
    }
  }
}

void AwaitDone(Callback<Task> start) {
  Await<bool>([&start](Callback<bool> done) {
    std::move(start)([done = std::move(done)]() mutable { std::move(done)(true); });
  });
}

void AwaitOn(Strand& strand, Task task) {
  AwaitDone([&](Task done) {
    strand.Post([&task, done = std::move(done)]() mutable {
      std::move(task)();
      std::move(done)();
    });
  });
}

bool Sleep(std::chrono::nanoseconds time, const Cancelled& cancelled) {
  if (cancelled && cancelled()) {
    return false;
  }
  Event().Wait({.timeout = time, .cancelled = cancelled});
  return !cancelled || !cancelled();
}

Retry::Retry(RetryOptions options) : options_(std::move(options)) {
}

bool Retry::Pause() {
  const auto left = options_.timeout - (std::chrono::steady_clock::now() - begun_);
  if (options_.attempts == 1 || left.count() <= 0) {
    return false;
  }
  options_.attempts = std::max(0, options_.attempts - 1);
  const std::chrono::nanoseconds pause = options_.pause;
  options_.pause = std::clamp(options_.pause_max, pause, 2 * pause);
  return Sleep(std::min(pause, left), options_.cancelled);
}

bool RetryUntil(RetryOptions options, const std::function<bool()>& attempt) {
  for (Retry retry(std::move(options)); !attempt();) {
    if (!retry.Pause()) {
      return false;
    }
  }
  return true;
}

}  // namespace quorate::env
