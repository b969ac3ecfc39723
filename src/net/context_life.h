// ContextLife: shared ownership of an io_context that threads of other pools post results to.
//
// Such a thread still holds the executor for a moment after it has posted a result. By then the
// coroutine may have ended, and its connection and the listener may be destroyed. The context, in
// which the executor lives, must not be. It therefore has shared owners, and each posting thread is
// one of them.
#pragma once

#include <boost/asio/execution/context_as.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/strand.hpp>
#include <exception>
#include <memory>
#include <utility>

#include "base/check.h"
#include "net/asio.h"

namespace quorate::net {

class ContextLife final : public asio::execution_context::service {
 public:
  static inline asio::execution_context::id id;

  // A context for one thread, which Hold() can keep.
  static std::shared_ptr<asio::io_context> MakeContext() {
    auto context = std::make_shared<asio::io_context>(/*concurrency_hint=*/1);
    asio::make_service<ContextLife>(*context, context);
    return context;
  }

  // Returns the context of `executor`, or null if MakeContext() did not make it. The owner of such
  // a context must outlive all results.
  static std::shared_ptr<asio::io_context> Hold(const asio::any_io_executor& executor) {
    auto& context = asio::query(executor, asio::execution::context_as<asio::execution_context&>);
    return asio::use_service<ContextLife>(context).context_.lock();
  }

  explicit ContextLife(asio::execution_context& context, std::weak_ptr<asio::io_context> self = {})
      : service(context), context_(std::move(self)) {}

 private:
  void shutdown() override {}

  const std::weak_ptr<asio::io_context> context_;
};

// Runs the coroutine `work` on a new strand in the context of `executor`, so that it may outlive
// the caller's connection. An exception in it aborts the process.
template <class Work>
void SpawnDetached(const asio::any_io_executor& executor, Work work) {
  asio::co_spawn(asio::make_strand(*ContextLife::Hold(executor)), std::move(work),
                 [](const std::exception_ptr& thrown) { QUORATE_CHECK(thrown == nullptr); });
}

}  // namespace quorate::net
