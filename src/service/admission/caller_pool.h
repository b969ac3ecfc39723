// CallerPool is one caller's share of the threads of a pool.
//
// Only so many of the caller's tasks are in the pool at a time. The others wait here, so that those of other callers pass
// them. Each request has at most one, so the limits on requests bound this queue. Safe from any thread.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/strand.h"
#include "service/admission/concurrency_limiter.h"

namespace quorate::service {

// The shares of all callers. The pool and the clock outlive its tasks.
class PoolShares : public std::enable_shared_from_this<PoolShares> {
 public:
  PoolShares(env::StrandPool& pool, std::size_t share, const env::Clock& clock,
             const LimiterMetrics& metrics)
      : pool_(pool), share_(share), clock_(clock), metrics_(metrics) {}

  env::StrandPool& pool() const { return pool_; }
  void Post(const std::string& caller, env::Task task);

 private:
  struct Share {
    std::size_t posted = 0;
    std::list<std::pair<env::Task, std::chrono::nanoseconds>> waiting;  // With the time of arrival.
  };
  using Shares = std::map<std::string, Share>;

  void Start(Shares::iterator share, env::Task task);
  env::Task TakeNext(Shares::iterator share);

  env::StrandPool& pool_;
  const std::size_t share_;
  const env::Clock& clock_;
  const LimiterMetrics metrics_;
  Mutex mutex_;
  Shares shares_ QUORATE_GUARDED_BY(mutex_);
};

class CallerPool final : public env::StrandPool {
 public:
  CallerPool(PoolShares& shares, std::string caller)
      : shares_(shares), caller_(std::move(caller)) {}

  // A strand takes one thread at most, and does not count.
  std::unique_ptr<env::Strand> NewStrand() override { return shares_.pool().NewStrand(); }
  void Post(env::Task task) override { shares_.Post(caller_, std::move(task)); }

 private:
  PoolShares& shares_;
  const std::string caller_;
};

}  // namespace quorate::service
