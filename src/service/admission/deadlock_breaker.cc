#include "service/admission/deadlock_breaker.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

namespace quorate::service {

// Of one limiter.
struct DeadlockBreaker::Use {
  ConcurrencyLimiter::Holding Of(net::Client* client) const {
    const auto found = holdings.find(client);
    return found == holdings.end() ? ConcurrencyLimiter::Holding() : found->second;
  }

  ConcurrencyLimiter::Holdings holdings;
  std::uint64_t running = 0;  // Held by requests that do not wait, and by their processes.
};

// A request that waits while it holds memory or a lock.
struct DeadlockBreaker::Holder {
  // Whether it could go on if the other waiting requests held nothing.
  bool IsBlockedByWaiters() const {
    const std::uint64_t needed = use->Of(client).amount + wait->demand.amount;
    return !wait->limiter.is_lock() &&
           (use->running == 0 || use->running + needed <= wait->limiter.share_max());
  }

  net::Client* client;
  const Wait* wait;
  const Use* use;  // Of the limiter at which it waits.
  ConcurrencyLimiter::Holding memory{};
};

DeadlockBreaker::DeadlockBreaker(ConcurrencyLimiter& memory, const ConcurrencyLimiter& downloads,
                                 const env::Clock& clock, env::Metrics& metrics)
    : memory_(memory),
      downloads_(downloads),
      clock_(clock),
      restarts_(metrics.GetCounter("quorate_admission_restarts_total",
                                   "Queries that started again to make room for another request.",
                                   {})),
      excesses_(metrics.GetCounter(
          "quorate_admission_excesses_total",
          "Reservations granted regardless of a limit, because requests waited for each other.",
          {})),
      limiters_{{&memory, 1}} {
}

std::shared_ptr<const void> DeadlockBreaker::Watch(net::Client& client, ConcurrencyLimiter& limiter,
                                                   ConcurrencyLimiter::Claim& claim,
                                                   const Demand& demand) {
  const MutexLock lock(mutex_);
  const auto wait =
      waits_.emplace(&client, Wait{limiter, claim, demand, clock_.Monotonic(), ++waits_begun_});
  ++limiters_[&limiter];
  Resolve();
  return {nullptr, [this, wait, &limiter](const void*) {
            const MutexLock end_lock(mutex_);
            waits_.erase(wait);
            if (--limiters_[&limiter] == 0) {
              limiters_.erase(&limiter);
            }
          }};
}

void DeadlockBreaker::Poll() {
  constexpr std::chrono::milliseconds kPauseMin(50);  // Thousands of requests may wait.
  const MutexLock lock(mutex_);
  if (clock_.Monotonic() - resolved_ >= kPauseMin) {
    Resolve();
  }
}

const DeadlockBreaker::Wait* DeadlockBreaker::FindWait(net::Client* client) const {
  const auto found = waits_.find(client);
  return found != waits_.end() && found->second.limiter.IsPending(found->second.claim)
             ? &found->second
             : nullptr;
}

// Returns the holders by falling memory, and equal ones by age.
std::vector<DeadlockBreaker::Holder> DeadlockBreaker::Survey(Uses& uses) const {
  std::vector<Holder> holders;
  for (const auto& [limiter, waits] : limiters_) {
    Use& use = uses[limiter];
    use.holdings = limiter->holdings();
    for (const auto& [client, holding] : use.holdings) {
      const Wait* const wait = FindWait(client);
      if (wait == nullptr) {
        use.running += holding.amount;
      } else if (limiter == &memory_ || limiter->is_lock()) {
        holders.push_back({.client = client, .wait = wait, .use = &uses[&wait->limiter]});
      }
    }
    use.running += use.running > 0 ? limiter->overdraft() : 0;
  }
  for (Holder& holder : holders) {
    holder.memory = uses.at(&memory_).Of(holder.client);
  }
  std::ranges::sort(holders, [](const Holder& a, const Holder& b) {
    return std::tie(b.memory.amount, a.memory.turn) < std::tie(a.memory.amount, b.memory.turn);
  });
  return holders;
}

// Adds the waits for memory that cannot end while the downloads run, and that only these and waiting requests hold up.
void DeadlockBreaker::AddCrowdedOut(const Use& memory, std::vector<Holder>& blocked) const {
  const ConcurrencyLimiter::Holdings downloads = downloads_.holdings();
  std::uint64_t of_downloads = std::min(downloads_.overdraft(), memory_.overdraft());
  for (const auto& [client, share] : downloads) {
    of_downloads += FindWait(client) == nullptr ? memory.Of(client).amount : 0;
  }
  if (of_downloads == 0) {
    return;
  }
  const std::uint64_t of_others = memory.running - std::min(memory.running, of_downloads);
  std::vector<Holder> found;
  for (const auto& [client, wait] : waits_) {
    const std::uint64_t needed = memory.Of(client).amount + wait.demand.amount;
    if (&wait.limiter == &memory_ && of_downloads + needed > memory_.share_max() &&
        (of_others == 0 || of_others + needed <= memory_.share_max()) &&
        !downloads.contains(client) && memory_.IsPending(wait.claim)) {
      found.push_back(
          {.client = client, .wait = &wait, .use = &memory, .memory = memory.Of(client)});
    }
  }
  std::ranges::sort(found, [](const Holder& a, const Holder& b) {
    return std::tie(b.memory.amount, a.wait->number) < std::tie(a.memory.amount, b.wait->number);
  });
  blocked.insert(blocked.end(), found.begin(), found.end());
}

// Ends at most one wait. That request then runs, and its next wait or a poll continues from there.
void DeadlockBreaker::Resolve() {
  resolved_ = clock_.Monotonic();
  Uses uses;
  std::vector<Holder> blocked = Survey(uses);
  std::vector<Holder> restartable(blocked.rbegin(), blocked.rend());
  std::erase_if(restartable, [](const Holder& one) { return !one.wait->demand.may_restart; });
  std::erase_if(blocked, [](const Holder& one) { return !one.IsBlockedByWaiters(); });
  for (const Holder& holder : blocked) {
    for (const Holder& other : restartable) {
      if (other.client != holder.client && holder.use->holdings.contains(other.client)) {
        restarts_.Add(other.wait->limiter.Restart(other.wait->claim) ? 1 : 0);
        return;
      }
    }
  }
  AddCrowdedOut(uses.at(&memory_), blocked);
  const bool all_wait = uses.at(&memory_).running == 0;
  for (const Holder& holder : blocked) {
    const Wait& wait = *holder.wait;
    const bool is_due = holder.use->running == 0 || holder.use->Of(holder.client).has_exceeded ||
                        resolved_ - wait.since >= kPatience;
    if (is_due && wait.limiter.Exceed(wait.claim, /*even_as_second=*/all_wait)) {
      excesses_.Add();
      return;
    }
  }
}

}  // namespace quorate::service
