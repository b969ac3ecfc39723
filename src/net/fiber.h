// RunFiber() runs a blocking function on a pool, and lets it wait for its client without a thread.
//
// The function has a stack of its own. When it pauses, its thread serves other tasks, and the coroutine that started it
// does the waiting. It then continues on any thread of the pool. So it must not pause while it holds a mutex.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "base/callback.h"
#include "env/strand.h"
#include "net/asio.h"
#include "net/hop.h"

namespace quorate::net {

// Only the function that has received it may call it.
class Fiber {
 public:
  virtual ~Fiber() = default;

  // Pauses until `step` has ended on the strand of the coroutine.
  virtual void Pause(const std::function<Awaitable<void>()>& step) = 0;
  // Lets the tasks run that wait for a thread of the pool.
  virtual void Yield() = 0;

  // The same as Pause() for a step with a result.
  template <class T>
  T Await(const std::function<Awaitable<T>()>& step) {
    std::optional<T> result;
    Pause([&]() -> Awaitable<void> {
      T value = co_await step();
      result.emplace(std::move(value));
    });
    return *std::move(result);
  }

  // Calls `start(Callback<T>)` on the strand, and returns what the callback receives.
  template <class T>
  T AwaitCall(const std::function<void(Callback<T>)>& start) {
    return Await<T>([&start] { return AwaitCallback<T>(start); });
  }
};

// An exception in `work` aborts the process.
Awaitable<void> RunFiber(env::StrandPool& pool, std::function<void(Fiber&)> work);

}  // namespace quorate::net
