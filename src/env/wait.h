// The ways in which a thread waits: Await() for a callback, Retry between attempts, and Sleep().
// Core and network threads must not call them. A fiber that calls them keeps its thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "env/strand.h"

namespace quorate::env {

// The waiting thread calls it every 100 ms. Null never cancels.
using Cancelled = std::function<bool()>;
Cancelled OnStop(std::stop_token token);

inline constexpr std::chrono::nanoseconds kForever = std::chrono::nanoseconds::max();

struct WaitLimit {
  std::chrono::nanoseconds timeout = kForever;
  Cancelled cancelled{};
};

// Happens once. It must outlive the call of Set(), which may end after Wait() has returned.
class Event {
 public:
  void Set();
  // Returns false if the limit came first.
  bool Wait(const WaitLimit& limit = {});

 private:
  Mutex mutex_;
  ConditionVariable changed_;
  bool is_set_ QUORATE_GUARDED_BY(mutex_) = false;
};

// The value that a callback will receive. Use it where several calls run at once, and Await() otherwise.
template <class T>
class Future {
 public:
  // Call it once. The callback may run on any thread, and may outlive the future. If it is destroyed
  // without a call, a Result becomes kOutcomeUnknown, and get() aborts for other types.
  Callback<T> NewCallback() {
    const auto finish = [keep = state_](State* state) { state->done.Set(); };
    return [state = std::unique_ptr<State, std::decay_t<decltype(finish)>>(state_.get(), finish)](
               T value) mutable {
      const auto finished = std::move(state);
      finished->value.emplace(std::move(value));
    };
  }

  // Blocks, and moves the value out. Returns nothing if the limit came first.
  std::optional<T> get(const WaitLimit& limit) {
    if (!state_->done.Wait(limit)) {
      return std::nullopt;
    }
    if constexpr (std::is_convertible_v<Error, T>) {
      if (!state_->value.has_value()) {
        return T(Error(Code::kOutcomeUnknown, "the call ended without an answer"));
      }
    }
    QUORATE_CHECK(state_->value.has_value());
    return std::move(state_->value);
  }
  T get() { return *get({}); }

 private:
  struct State {
    Event done;
    std::optional<T> value;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Calls `start(Callback<T>)` and returns what the callback receives, or nothing if the limit came
// first. The work then continues, so it must not refer to the caller's stack.
template <class T, class Start>
std::optional<T> Await(const WaitLimit& limit, Start start) {
  Future<T> future;
  start(future.NewCallback());
  return future.get(limit);
}
template <class T, class Start>
T Await(Start start) {
  return *Await<T>({}, std::move(start));
}
// The same for a callback without a value.
void AwaitDone(Callback<Task> start);
// Runs `task` on `strand`, after the tasks that wait there, and waits for it.
void AwaitOn(Strand& strand, Task task);

// Returns false if it was cancelled.
bool Sleep(std::chrono::nanoseconds time, const Cancelled& cancelled = {});

struct RetryOptions {
  std::chrono::nanoseconds pause;
  std::chrono::nanoseconds pause_max{};  // If it is longer, the pause doubles up to it.
  int attempts = 0;                      // 0: any number.
  std::chrono::nanoseconds timeout = kForever;
  Cancelled cancelled{};
};

// Paces the attempts of a loop. The timeout counts from the construction.
class Retry {
 public:
  explicit Retry(RetryOptions options);

  // Call it after a failed attempt. Returns false if no further attempt is allowed.
  [[nodiscard]] bool Pause();

 private:
  RetryOptions options_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

// Calls `attempt` at least once, until it returns true. Returns false if it never did.
bool RetryUntil(RetryOptions options, const std::function<bool()>& attempt);

}  // namespace quorate::env
