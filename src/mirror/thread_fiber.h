// ThreadFiber lets a thread of its own call the functions of a service::Worker. It blocks where a fiber would pause, so
// they may also be called from within a callback of libcurl.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <exception>
#include <functional>
#include <memory>

#include "base/check.h"
#include "net/context_life.h"
#include "net/fiber.h"

namespace quorate::mirror {

class ThreadFiber final : public net::Fiber {
 public:
  void Pause(const std::function<Awaitable<void>()>& step) override {
    bool has_ended = false;
    asio::co_spawn(*context_, step, [&has_ended](const std::exception_ptr& thrown) {
      QUORATE_CHECK(thrown == nullptr);
      has_ended = true;
    });
    while (!has_ended) {
      context_->run_one();
    }
  }
  void Yield() override {}

 private:
  const std::shared_ptr<asio::io_context> context_ = net::ContextLife::MakeContext();
  const asio::executor_work_guard<asio::io_context::executor_type> busy_{context_->get_executor()};
};

}  // namespace quorate::mirror
