// Signal lets a coroutine wait until another one on the same strand has news for it.
#pragma once

#include <optional>
#include <utility>

#include "base/callback.h"
#include "base/check.h"
#include "net/asio.h"

namespace quorate::net {

// Belongs to one strand. At most one coroutine waits at a time, and it checks its condition again afterwards.
class Signal {
 public:
  Awaitable<void> Wait() {
    return asio::async_initiate<const asio::use_awaitable_t<>&, void()>(
        [this](auto handler) {
          QUORATE_CHECK(!resume_);
          resume_.emplace(
              [handler = std::move(handler)]() mutable { asio::post(std::move(handler)); });
        },
        asio::use_awaitable);
  }

  // Does nothing if no coroutine waits. Never resumes it within this call.
  void Notify() {
    if (resume_) {
      (*std::exchange(resume_, std::nullopt))();
    }
  }

 private:
  std::optional<Callback<>> resume_;
};

}  // namespace quorate::net
