// SideTasks: coroutines that run beside the one that started them, on its executor.
#pragma once

#include <exception>
#include <utility>

#include "base/check.h"
#include "net/asio.h"

namespace quorate::net {

// Belongs to one strand. REQUIRES: Join() was awaited before it is destroyed.
class SideTasks {
 public:
  explicit SideTasks(asio::any_io_executor executor)
      : executor_(std::move(executor)), ended_(executor_, asio::steady_timer::time_point::max()) {}

  SideTasks(const SideTasks&) = delete;
  SideTasks& operator=(const SideTasks&) = delete;

  // `work` returns Awaitable<void>. An exception in it aborts the process.
  template <class Work>
  void Start(Work work) {
    running_ += 1;
    asio::co_spawn(executor_, std::move(work), [this](const std::exception_ptr& thrown) {
      QUORATE_CHECK(thrown == nullptr);
      running_ -= 1;
      ended_.cancel();
    });
  }

  // Waits until all have ended.
  Awaitable<void> Join() {
    while (running_ > 0) {
      error_code ignored;  // The timer never expires: the end of a task cancels it.
      co_await ended_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      ended_.expires_at(asio::steady_timer::time_point::max());
    }
  }

 private:
  const asio::any_io_executor executor_;
  asio::steady_timer ended_;
  int running_ = 0;
};

}  // namespace quorate::net
