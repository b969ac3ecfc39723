// Lets a thread of a pool wait for a callback.
#pragma once

#include <future>
#include <utility>

#include "base/callback.h"

namespace quorate::service {

// Calls `start(Callback<T>)` and returns what the callback receives. Blocks.
template <class T, class Start>
T Await(Start start) {
  std::promise<T> promise;
  std::future<T> result = promise.get_future();
  start(Callback<T>(
      [promise = std::move(promise)](T value) mutable { promise.set_value(std::move(value)); }));
  return result.get();
}

}  // namespace quorate::service
