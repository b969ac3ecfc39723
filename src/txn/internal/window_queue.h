// WindowQueue owns the conflict window, and runs jobs on it one at a time, in order.
//
// A large job has the window to itself on the worker of LargeWork, and later jobs wait for it. The log bounds their
// number: it delivers only so many unapplied entries. Calls come from the partition's strand.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "base/check.h"
#include "txn/internal/large_work.h"
#include "txn/internal/verification/conflict_window.h"

namespace quorate::txn::internal {

class WindowQueue {
 public:
  // `large` outlives it. `on_idle` runs when the last job has ended, if one of them was large.
  WindowQueue(std::unique_ptr<ConflictWindow> window, LargeWork& large,
              std::function<void()> on_idle)
      : window_(std::move(window)), large_(large), on_idle_(std::move(on_idle)) {}

  WindowQueue(const WindowQueue&) = delete;
  WindowQueue& operator=(const WindowQueue&) = delete;

  bool idle() const { return jobs_.empty(); }
  // REQUIRES: idle().
  ConflictWindow& operator*() const {
    QUORATE_CHECK(idle());
    return *window_;
  }
  ConflictWindow* operator->() const { return &**this; }

  // Calls `then(work(window))` as LargeWork::Run() does, after all earlier jobs.
  template <class Work, class Then>
  void Run(std::size_t bytes, Work work, Then then) {
    if (idle() && !large_.IsLarge(bytes)) {
      then(work(*window_));
      return;
    }
    using Value = decltype(work(*window_));
    const auto result = std::make_shared<std::unique_ptr<Value>>();
    Push({.bytes = bytes,
          .work =
              [result, &window = *window_, work = std::move(work)]() mutable {
                *result = std::make_unique<Value>(work(window));
              },
          .then = [result, then = std::move(then)]() mutable { then(std::move(**result)); }});
  }
  // The same without a result.
  template <class Work>
  void Run(std::size_t bytes, Work work) {
    Run(
        bytes,
        [work = std::move(work)](ConflictWindow& window) mutable {
          work(window);
          return true;
        },
        [](bool) {});
  }

 private:
  struct Job {
    std::size_t bytes;
    env::Task work;
    env::Task then;
  };

  void Push(Job job);
  void Continue();
  void EndFirst();

  const std::unique_ptr<ConflictWindow> window_;
  LargeWork& large_;
  const std::function<void()> on_idle_;
  std::list<Job> jobs_;  // The first one is running.
};

}  // namespace quorate::txn::internal
