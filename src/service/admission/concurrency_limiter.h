// ConcurrencyLimiter shares one resource between callers: places for work of one kind, or bytes of memory.
//
// The waiting caller that holds least is served first, and callers that hold the same take turns. The last eighth is
// reserved for callers that hold little. While requests wait, the limiter closes the connections of overdue clients
// that hold a permit (net/client.h), at most one for each waiting request.
//
// Safe from any thread. Outlives its permits and waiters.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "net/asio.h"
#include "net/client.h"

namespace quorate::service {

class DeadlockBreaker;

struct ConcurrencyLimiterOptions {
  std::uint64_t capacity = 16;
  std::uint64_t push_reserve = 0;  // Only pushes get this part of it.
  std::size_t waiting_max = 4096;
  std::chrono::milliseconds wait_max{600'000};
  Code refusal = Code::kUnavailable;
  std::string_view what = "fetches";  // Used in error messages; a string constant.
  bool is_lock = false;               // Its capacity is never exceeded, even to end a deadlock.
};

// The instruments of all limiters with one name.
struct LimiterMetrics {
  LimiterMetrics(env::Metrics& metrics, const std::string& name, env::Gauge* own_gauge = nullptr);

  env::Gauge& used;
  env::Gauge* used_too;  // May be null.
  env::Gauge& waiting;
  env::Histogram& wait_seconds;
  env::Counter& refused;
};

// What a request asks of a limiter.
struct Demand {
  std::uint64_t amount = 1;
  bool is_push = false;
  bool is_for_buffer =
      false;  // It holds a body or an answer, which a fast client takes within seconds.
  std::stop_token cancelled{};
  std::optional<std::chrono::milliseconds> wait_max{};  // In place of the limiter's.
  std::function<Awaitable<void>()> on_wait{};  // Called when a wait begins, and then every second.
  DeadlockBreaker* breaker = nullptr;  // Needed if the request may hold something while it waits.
  bool may_restart = false;            // The request can return all that it holds, and start again.
  bool has_restarted = false;  // It has just done so, and lets the requests that grow go first.
};

// Whether it is the refusal of a limiter.
bool IsOverload(const Error& error);
// Whether Acquire() has failed so that the request starts again.
bool AsksForRestart(const Error& error);

class ConcurrencyLimiter {
 public:
  struct Claim;
  // All permits of one client.
  struct Holding {
    std::uint64_t amount = 0;
    std::uint64_t turn = 0;  // When it got the first.
    bool has_exceeded = false;
  };
  using Holdings = std::map<net::Client*, Holding>;

  // Returns its amount when it is destroyed.
  class Permit {
   public:
    Permit(ConcurrencyLimiter& limiter, std::shared_ptr<Claim> claim)
        : limiter_(limiter), claim_(std::move(claim)) {}
    Permit(Permit&& other) noexcept = default;
    Permit& operator=(Permit&&) = delete;
    ~Permit();

    // What the caller held when it got this permit, including it.
    std::uint64_t caller_held() const;
    // Returns all beyond `amount`. REQUIRES: amount > 0.
    void Shrink(std::uint64_t amount);

   private:
    ConcurrencyLimiter& limiter_;
    std::shared_ptr<Claim> claim_;
  };

  ConcurrencyLimiter(ConcurrencyLimiterOptions options, const env::Clock& clock,
                     const LimiterMetrics& metrics);

  ConcurrencyLimiter(const ConcurrencyLimiter&) = delete;
  ConcurrencyLimiter& operator=(const ConcurrencyLimiter&) = delete;

  // Waits for a permit, on the strand of `client`, which outlives the permit. REQUIRES: the amount is at most share_max().
  //   options.refusal  too many requests wait already, or too little became free in time; or AsksForRestart()
  //   kCancelled       `demand.cancelled` was requested
  Awaitable<Result<Permit>> Acquire(net::Client& client, Demand demand);

  // Cuts off an overdue client if more requests wait than permits are about to be returned. Each
  // waiting request calls this every second.
  void Evict();
  // Use that has no permit. It counts only as far as it leaves the reserves, so that it cannot stop the node.
  void SetOverdraft(std::uint64_t amount);

  // For DeadlockBreaker. Restart() and Exceed() return whether they have ended the wait.
  bool IsPending(const Claim& claim) const;
  bool Restart(Claim& claim);
  // Grants the claim although it does not fit. Refuses if the other clients exceed the limit already, unless `even_as_second`.
  bool Exceed(Claim& claim, bool even_as_second);
  Holdings holdings() const;
  std::uint64_t overdraft() const;
  bool is_lock() const { return options_.is_lock; }

  // The most that one caller gets for anything but pushes.
  std::uint64_t share_max() const { return options_.capacity - options_.push_reserve - reserve_; }
  // The same for a request that gets it piece by piece.
  std::uint64_t growth_max() const { return share_max() + reserve_ / 2; }
  std::uint64_t reserve() const { return reserve_; }
  std::uint64_t used() const;  // With the overdraft.
  // `held` is 0 for a request that waits. `visit` must not call the limiter.
  void ForEach(
      const std::function<void(const net::Origin& origin, std::uint64_t held)>& visit) const;

 private:
  using Claims = std::list<std::shared_ptr<Claim>>;
  struct Caller {
    std::uint64_t held = 0;
    std::uint64_t turn = 0;  // When it arrived, or last got or returned a permit.
    Claims waiting{};
  };

  Result<bool> Enqueue(const std::shared_ptr<Claim>& claim, const asio::any_io_executor& executor);
  Awaitable<Status> Wait(std::shared_ptr<Claim> claim, const Demand& demand);
  void Withdraw(Claim& claim);
  void Reduce(Claim& claim, std::uint64_t amount) QUORATE_REQUIRES(mutex_);
  net::Client* FindHoarder(std::chrono::nanoseconds now) const QUORATE_REQUIRES(mutex_);
  Status OutcomeOf(const Claim& claim) const;
  void Grant(Caller& caller, Claim& claim) QUORATE_REQUIRES(mutex_);
  void GrantAll() QUORATE_REQUIRES(mutex_);
  Caller* FindNext() QUORATE_REQUIRES(mutex_);
  std::uint64_t KeptForPushes() const QUORATE_REQUIRES(mutex_);
  bool HoldsLittle(const Caller& caller) const;
  bool Fits(const Caller& caller) const QUORATE_REQUIRES(mutex_);
  void CountOverdraft() QUORATE_REQUIRES(mutex_);
  void Count(double amount) const;

  const ConcurrencyLimiterOptions options_;
  const std::uint64_t reserve_;
  const env::Clock& clock_;
  const LimiterMetrics metrics_;

  mutable Mutex mutex_;                                               // Guards the members below.
  std::map<std::string, Caller> callers_ QUORATE_GUARDED_BY(mutex_);  // Those that hold or wait.
  Claims holders_ QUORATE_GUARDED_BY(mutex_);
  Holdings holdings_ QUORATE_GUARDED_BY(mutex_);
  std::size_t waiting_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::size_t growing_ QUORATE_GUARDED_BY(mutex_) = 0;  // Waiting claims of clients with a permit.
  std::uint64_t used_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t used_by_pushes_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t real_overdraft_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t overdraft_ QUORATE_GUARDED_BY(mutex_) = 0;  // The part of it that counts.
  std::uint64_t turn_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::service
