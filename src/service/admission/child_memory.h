// ChildMemory measures the child processes while requests have some, because their charges are only estimates. What they
// use beyond their charges is an overdraft of the budget. Safe from any thread.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "env/child.h"
#include "env/clock.h"
#include "env/strand.h"
#include "service/admission/concurrency_limiter.h"

namespace quorate::service {

class ChildMemory : public std::enable_shared_from_this<ChildMemory> {
 public:
  // The references outlive the tasks of `pool`, which may block.
  ChildMemory(std::shared_ptr<ConcurrencyLimiter> budget,
              std::shared_ptr<ConcurrencyLimiter> downloads, env::ChildLauncher& children,
              env::Timers& timers, env::StrandPool& pool)
      : budget_(std::move(budget)),
        downloads_(std::move(downloads)),
        children_(children),
        timers_(timers),
        strand_(pool.NewStrand()) {}

  // Keeps the permits for `bytes` while the result exists. After a second it keeps only `settled_bytes`.
  std::shared_ptr<const void> Watch(ConcurrencyLimiter::Permit permit,
                                    std::optional<ConcurrencyLimiter::Permit> download_share,
                                    std::uint64_t bytes, std::uint64_t settled_bytes);

 private:
  struct Charge {
    ConcurrencyLimiter::Permit permit;
    std::optional<ConcurrencyLimiter::Permit> download_share;
    std::uint64_t bytes;
    std::uint64_t settled_bytes;
    int measurements = 0;
  };

  void MeasureLater() QUORATE_REQUIRES(mutex_);
  void Measure();
  void Forget(std::list<Charge>::iterator charge);

  const std::shared_ptr<ConcurrencyLimiter> budget_;
  const std::shared_ptr<ConcurrencyLimiter> downloads_;  // Their share of it.
  env::ChildLauncher& children_;
  env::Timers& timers_;
  const std::unique_ptr<env::Strand> strand_;

  Mutex mutex_;  // Locked before that of the budget.
  std::list<Charge> charges_ QUORATE_GUARDED_BY(mutex_);
  std::unique_ptr<env::Timer> timer_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::service
