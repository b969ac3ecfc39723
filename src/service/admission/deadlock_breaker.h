// DeadlockBreaker watches the waits at all limiters of a node, and acts when requests wait for each other.
//
// Every cycle of waits has a request that holds memory or a lock and needs more. If only waiting requests stand in its
// way, the smallest of them that can restart does so. If none can, it exceeds the limit
// (docs/decisions/0062-requests-that-wait-for-each-other-restart.md). So does a request for which downloads leave
// too little, because these may run for hours.
//
// Safe from any thread. Outlives the waits.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "net/client.h"
#include "service/admission/concurrency_limiter.h"

namespace quorate::service {

class DeadlockBreaker {
 public:
  // For so long, running requests may make room before a limit is exceeded.
  static constexpr std::chrono::seconds kPatience{2};

  DeadlockBreaker(ConcurrencyLimiter& memory, const ConcurrencyLimiter& downloads,
                  const env::Clock& clock, env::Metrics& metrics);

  // A limiter keeps the result while `claim` waits. The other arguments outlive it.
  std::shared_ptr<const void> Watch(net::Client& client, ConcurrencyLimiter& limiter,
                                    ConcurrencyLimiter::Claim& claim, const Demand& demand);
  // Each waiting request calls this every second.
  void Poll();

 private:
  struct Wait {
    ConcurrencyLimiter& limiter;
    ConcurrencyLimiter::Claim& claim;
    const Demand& demand;
    std::chrono::nanoseconds since;
    std::uint64_t number;
  };
  struct Use;
  struct Holder;
  using Uses = std::map<ConcurrencyLimiter*, Use>;

  void Resolve() QUORATE_REQUIRES(mutex_);
  const Wait* FindWait(net::Client* client) const QUORATE_REQUIRES(mutex_);
  std::vector<Holder> Survey(Uses& uses) const QUORATE_REQUIRES(mutex_);
  void AddCrowdedOut(const Use& memory, std::vector<Holder>& blocked) const
      QUORATE_REQUIRES(mutex_);

  ConcurrencyLimiter& memory_;
  const ConcurrencyLimiter& downloads_;  // Their share of the memory.
  const env::Clock& clock_;
  env::Counter& restarts_;
  env::Counter& excesses_;

  mutable Mutex mutex_;  // Locked before that of a limiter.
  std::multimap<net::Client*, Wait> waits_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t waits_begun_ QUORATE_GUARDED_BY(mutex_) = 0;
  // The limiters at which requests wait, with their number. Always has the memory.
  std::map<ConcurrencyLimiter*, std::size_t> limiters_ QUORATE_GUARDED_BY(mutex_);
  std::chrono::nanoseconds resolved_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::service
