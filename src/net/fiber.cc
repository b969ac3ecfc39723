#include "net/fiber.h"

#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "net/internal/stack_switch.h"

namespace quorate::net {
namespace {

namespace context = boost::context;

// Mapping a stack costs more than a small query, so some are kept.
class Stacks {
 public:
  static Stacks& Shared() {
    static auto* const stacks = new Stacks();  // Threads may outlive main().
    return *stacks;
  }

  context::stack_context Take() {
    const MutexLock lock(mutex_);
    if (free_.empty()) {
      return context::protected_fixedsize_stack(kBytes).allocate();
    }
    const context::stack_context stack = free_.back();
    free_.pop_back();
    return stack;
  }

  void Return(context::stack_context stack) {
    const MutexLock lock(mutex_);
    if (free_.size() < kFreeMax) {
      free_.push_back(stack);
    } else {
      context::protected_fixedsize_stack(kBytes).deallocate(stack);
    }
  }

 private:
  static constexpr std::size_t kBytes = 1 << 20;  // Only the pages in use take memory.
  static constexpr std::size_t kFreeMax = 64;

  Mutex mutex_;
  std::vector<context::stack_context> free_ QUORATE_GUARDED_BY(mutex_);
};

// For Boost, which would otherwise free the stack.
struct BorrowedStack {
  // NOLINTNEXTLINE(readability-identifier-naming)
  void deallocate(context::stack_context& /*stack*/) {}
};

class ContextFiber final : public Fiber {
 public:
  explicit ContextFiber(std::function<void(Fiber&)> work) : work_(std::move(work)) {}
  ~ContextFiber() override { Stacks::Shared().Return(stack_); }
  ContextFiber(const ContextFiber&) = delete;
  ContextFiber& operator=(const ContextFiber&) = delete;

  // Runs the work until it ends or pauses. Returns the step that it waits for, or null at its end.
  void Resume(env::StrandPool& pool, Callback<const std::function<Awaitable<void>()>*> done) {
    pool.Post([this, &pool, done = std::move(done)]() mutable {
      Enter();
      if (inner_ && step_ == nullptr) {
        Resume(pool, std::move(done));
      } else {
        std::move(done)(std::exchange(step_, nullptr));
      }
    });
  }

  void Pause(const std::function<Awaitable<void>()>& step) override {
    step_ = &step;
    Yield();
  }

  void Yield() override {
    QUORATE_CHECK(CountHeldMutexes() == 0);
    switch_.BeforeLeaving(/*for_good=*/false);
    outer_ = std::move(outer_).resume();
    switch_.AfterEntering();
  }

 private:
  void Enter() {
    if (!inner_) {
      inner_ = context::fiber(
          std::allocator_arg, context::preallocated(stack_.sp, stack_.size, stack_),
          BorrowedStack(), [this](context::fiber&& outer) { return Run(std::move(outer)); });
    }
    switch_.BeforeEntering();
    inner_ = std::move(inner_).resume();
    switch_.AfterLeaving();
  }

  context::fiber Run(context::fiber&& outer) {
    switch_.AfterEntering();
    outer_ = std::move(outer);
    work_(*this);
    switch_.BeforeLeaving(/*for_good=*/true);
    return std::move(outer_);
  }

  const std::function<void(Fiber&)> work_;
  const context::stack_context stack_ = Stacks::Shared().Take();
  internal::StackSwitch switch_{stack_.sp, stack_.size};
  context::fiber inner_;  // Null before the first step and after the last.
  context::fiber outer_;  // The thread's own stack.
  const std::function<Awaitable<void>()>* step_ = nullptr;
};

}  // namespace

Awaitable<void> RunFiber(env::StrandPool& pool, std::function<void(Fiber&)> work) {
  using Step = const std::function<Awaitable<void>()>*;
  ContextFiber fiber(std::move(work));
  const auto resume = [&fiber, &pool](Callback<Step> done) { fiber.Resume(pool, std::move(done)); };
  for (;;) {
    const Step step = co_await AwaitCallback<Step>(resume);
    if (step == nullptr) {
      co_return;
    }
    co_await (*step)();
  }
}

}  // namespace quorate::net
