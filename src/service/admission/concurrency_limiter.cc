#include "service/admission/concurrency_limiter.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "net/hop.h"
#include "service/admission/deadlock_breaker.h"
#include "service/channel.h"

namespace quorate::service {
namespace {

constexpr std::chrono::seconds kStarvedAfter(5);

struct OverloadMark : ErrorDetail {};
struct RestartMark final : OverloadMark {};

// Ends the sleep of a waiting coroutine.
struct WaitAlarm {
  explicit WaitAlarm(const asio::any_io_executor& executor) : back(executor), timer(executor) {}

  // Any thread.
  static void Ring(const std::shared_ptr<WaitAlarm>& alarm) {
    alarm->back.Post([weak = std::weak_ptr(alarm)] {
      if (const std::shared_ptr<WaitAlarm> alive = weak.lock()) {
        alive->timer.cancel();
      }
    });
  }

  net::WayBack back;  // Before the timer, which lives in its context.
  asio::steady_timer timer;
};

}  // namespace

// The limiter's mutex guards the members that change.
struct ConcurrencyLimiter::Claim {
  bool is_urgent() const { return is_push || is_growth; }
  bool is_pending() const { return caller_held == 0 && !must_restart; }

  net::Client& client;
  const net::Origin origin;
  std::uint64_t amount;
  const bool is_push;
  const bool is_for_buffer;
  const bool has_restarted;
  bool is_growth = false;
  bool must_restart = false;
  std::chrono::nanoseconds since{0};   // When it began to wait, and then when it was granted.
  std::uint64_t caller_held = 0;       // 0 until it is granted.
  Claims::iterator position{};         // Among its caller's waiters, and then among the holders.
  std::shared_ptr<WaitAlarm> alarm{};  // Null unless it had to wait.
};

bool IsOverload(const Error& error) {
  return dynamic_cast<const OverloadMark*>(error.detail()) != nullptr;
}

bool AsksForRestart(const Error& error) {
  return dynamic_cast<const RestartMark*>(error.detail()) != nullptr;
}

LimiterMetrics::LimiterMetrics(env::Metrics& metrics, const std::string& name,
                               env::Gauge* own_gauge)
    : used(metrics.GetGauge("quorate_admission_used", "Places or bytes that requests hold.",
                            {{"class", name}})),
      used_too(own_gauge),
      waiting(metrics.GetGauge("quorate_admission_waiting", "Requests that wait for admission.",
                               {{"class", name}})),
      wait_seconds(metrics.GetHistogram("quorate_admission_wait_seconds",
                                        "Time for which a request had to wait.", {{"class", name}},
                                        env::LatencyBounds())),
      refused(metrics.GetCounter("quorate_admission_refused_total",
                                 "Requests that were not admitted.", {{"class", name}})) {
}

ConcurrencyLimiter::Permit::~Permit() {
  if (claim_ != nullptr) {
    limiter_.Withdraw(*claim_);
  }
}

std::uint64_t ConcurrencyLimiter::Permit::caller_held() const {
  return claim_->caller_held;
}

void ConcurrencyLimiter::Permit::Shrink(std::uint64_t amount) {
  QUORATE_CHECK(amount > 0);
  const MutexLock lock(limiter_.mutex_);
  limiter_.Reduce(*claim_, claim_->amount - std::min(amount, claim_->amount));
  limiter_.CountOverdraft();
  limiter_.GrantAll();
}

ConcurrencyLimiter::ConcurrencyLimiter(ConcurrencyLimiterOptions options, const env::Clock& clock,
                                       const LimiterMetrics& metrics)
    : options_(options),
      reserve_(options.capacity > 1 ? (options.capacity + 7) / 8 : 0),
      clock_(clock),
      metrics_(metrics) {
  QUORATE_CHECK(options_.capacity > options_.push_reserve + reserve_);
}

Awaitable<Result<ConcurrencyLimiter::Permit>> ConcurrencyLimiter::Acquire(net::Client& client,
                                                                          Demand demand) {
  QUORATE_CHECK(demand.amount > 0 && demand.amount <= share_max());
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  const auto claim =
      std::make_shared<Claim>(Claim{client, client.origin(), demand.amount, demand.is_push,
                                    demand.is_for_buffer, demand.has_restarted});
  Result<bool> granted = Enqueue(claim, executor);
  Permit permit(*this, claim);  // Also takes a claim that fails out of the queue.
  if (granted && !*granted) {
    const Status waited = co_await Wait(claim, demand);
    if (!waited) {
      granted = waited.error();
    }
  }
  if (demand.cancelled.stop_requested()) {
    co_return ClientGone();
  }
  if (!granted) {
    metrics_.refused.Add(AsksForRestart(granted.error()) ? 0 : 1);
    co_return granted.error();
  }
  co_return std::move(permit);
}

// Returns whether the claim is granted at once.
Result<bool> ConcurrencyLimiter::Enqueue(const std::shared_ptr<Claim>& claim,
                                         const asio::any_io_executor& executor) {
  const MutexLock lock(mutex_);
  Claims& queue =
      callers_.try_emplace(claim->origin.caller, Caller{.turn = ++turn_}).first->second.waiting;
  claim->is_growth = holdings_.contains(&claim->client);
  claim->position = queue.insert(
      claim->is_urgent() ? std::ranges::find_if_not(queue, &Claim::is_urgent) : queue.end(), claim);
  ++waiting_;
  growing_ += claim->is_growth ? 1 : 0;
  GrantAll();
  if (claim->caller_held > 0) {
    return true;
  }
  // The last places of the queue are reserved, too.
  if (waiting_ > options_.waiting_max - (queue.size() > 1 ? options_.waiting_max / 8 : 0)) {
    return Error(options_.refusal, fmt::format("too many {} wait already", options_.what))
        .WithDetail(std::make_shared<OverloadMark>());
  }
  claim->since = clock_.Monotonic();
  claim->alarm = std::make_shared<WaitAlarm>(executor);
  return false;
}

Awaitable<Status> ConcurrencyLimiter::Wait(std::shared_ptr<Claim> claim, const Demand& demand) {
  using SteadyClock = std::chrono::steady_clock;
  const std::chrono::milliseconds wait_max = demand.wait_max.value_or(options_.wait_max);
  const SteadyClock::time_point began = SteadyClock::now();
  const SteadyClock::time_point end = began + wait_max;
  const std::stop_callback on_cancel(demand.cancelled, [&claim] { WaitAlarm::Ring(claim->alarm); });
  const auto is_over = [&] {
    return !IsPending(*claim) || demand.cancelled.stop_requested() || SteadyClock::now() >= end;
  };
  metrics_.waiting.Add(1);
  std::shared_ptr<const void> watch;
  if (demand.breaker != nullptr) {
    watch = demand.breaker->Watch(claim->client, *this, *claim, demand);
  }
  while (!is_over()) {
    Evict();
    if (demand.has_restarted) {  // No event shows that another request has begun to send.
      const MutexLock lock(mutex_);
      GrantAll();
    }
    if (demand.breaker != nullptr) {
      demand.breaker->Poll();
    }
    if (demand.on_wait) {
      co_await demand.on_wait();
    }
    if (!is_over()) {  // The alarm may have rung during on_wait().
      error_code rung;
      claim->alarm->timer.expires_at(std::min(end, SteadyClock::now() + std::chrono::seconds(1)));
      co_await claim->alarm->timer.async_wait(asio::redirect_error(asio::use_awaitable, rung));
    }
  }
  metrics_.waiting.Add(-1);
  metrics_.wait_seconds.Observe(std::chrono::duration<double>(SteadyClock::now() - began).count());
  co_return OutcomeOf(*claim);
}

Status ConcurrencyLimiter::OutcomeOf(const Claim& claim) const {
  const MutexLock lock(mutex_);
  if (claim.caller_held > 0 && !claim.must_restart) {
    return Ok();
  }
  return Error(options_.refusal, fmt::format("too many {} are running", options_.what))
      .WithDetail(claim.must_restart ? std::make_shared<RestartMark>()
                                     : std::make_shared<OverloadMark>());
}

bool ConcurrencyLimiter::IsPending(const Claim& claim) const {
  const MutexLock lock(mutex_);
  return claim.is_pending();
}

bool ConcurrencyLimiter::Restart(Claim& claim) {
  const MutexLock lock(mutex_);
  if (!claim.is_pending()) {
    return false;
  }
  claim.must_restart = true;
  WaitAlarm::Ring(claim.alarm);
  return true;
}

bool ConcurrencyLimiter::Exceed(Claim& claim, bool even_as_second) {
  QUORATE_CHECK(!options_.is_lock);
  const MutexLock lock(mutex_);
  const auto own = holdings_.find(&claim.client);
  const std::uint64_t others = used_ - (own == holdings_.end() ? 0 : own->second.amount);
  if (!claim.is_pending() || (others + KeptForPushes() > options_.capacity && !even_as_second)) {
    return false;
  }
  Grant(callers_.at(claim.origin.caller), claim);
  holdings_.at(&claim.client).has_exceeded = true;
  GrantAll();  // It may have been the first in line.
  return true;
}

std::uint64_t ConcurrencyLimiter::KeptForPushes() const {
  return options_.push_reserve - std::min(used_by_pushes_, options_.push_reserve);
}

// These two are about the caller's first waiting claim.
bool ConcurrencyLimiter::HoldsLittle(const Caller& caller) const {
  return caller.held == 0 || caller.held + caller.waiting.front()->amount <= reserve_ / 2;
}

bool ConcurrencyLimiter::Fits(const Caller& caller) const {
  const Claim& claim = *caller.waiting.front();
  // A restart makes room for a request that will probably need more, until it sends its answer.
  const auto may_grow = [](const std::shared_ptr<Claim>& held) {
    return held->is_growth && held->alarm != nullptr &&
           held->client.due() == net::Client::Time::max();
  };
  if (claim.has_restarted && !claim.is_growth &&
      (growing_ > 0 || (used_ + claim.amount > options_.capacity / 2 &&
                        std::any_of(holders_.rbegin(), holders_.rend(), may_grow)))) {
    return false;
  }
  if (used_ + KeptForPushes() > options_.capacity) {  // After Exceed(), pushes keep their reserve.
    return claim.is_push && claim.amount <= KeptForPushes();
  }
  std::uint64_t kept = claim.is_push ? 0 : KeptForPushes();
  if (!HoldsLittle(caller)) {
    kept += claim.is_growth ? (reserve_ + 1) / 2 : reserve_;
  }
  return used_ == 0 || used_ + overdraft_ + claim.amount + kept <= options_.capacity;
}

// While the first caller in line does not fit, only claims on the reserves pass it. Otherwise small claims would starve a large one.
ConcurrencyLimiter::Caller* ConcurrencyLimiter::FindNext() {
  const auto precedes = [](const Caller& caller, const Caller* other) {
    return other == nullptr ||
           std::tie(caller.held, caller.turn) < std::tie(other->held, other->turn);
  };
  Caller* first = nullptr;
  Caller* passing = nullptr;
  for (auto& [name, caller] : callers_) {
    if (caller.waiting.empty()) {
      continue;
    }
    first = precedes(caller, first) ? &caller : first;
    const Claim& claim = *caller.waiting.front();
    const bool may_pass = claim.is_urgent() || caller.held + claim.amount <= reserve_;
    passing = may_pass && precedes(caller, passing) && Fits(caller) ? &caller : passing;
  }
  return first != nullptr && Fits(*first) ? first : passing;
}

void ConcurrencyLimiter::GrantAll() {
  while (Caller* const caller = waiting_ > 0 ? FindNext() : nullptr) {
    Grant(*caller, *caller->waiting.front());
    QUORATE_CHECK(used_ <= options_.capacity || holders_.back()->is_push);
  }
}

void ConcurrencyLimiter::Grant(Caller& caller, Claim& claim) {
  holders_.splice(holders_.end(), caller.waiting, claim.position);
  --waiting_;
  growing_ -= claim.is_growth ? 1 : 0;
  caller.turn = ++turn_;
  holdings_.try_emplace(&claim.client, Holding{.turn = turn_}).first->second.amount += claim.amount;
  claim.caller_held = caller.held += claim.amount;
  claim.since = clock_.Monotonic();
  used_ += claim.amount;
  used_by_pushes_ += claim.is_push ? claim.amount : 0;
  Count(static_cast<double>(claim.amount));
  if (claim.alarm != nullptr) {
    WaitAlarm::Ring(claim.alarm);
  }
}

void ConcurrencyLimiter::Withdraw(Claim& claim) {
  const MutexLock lock(mutex_);
  const auto found = callers_.find(claim.origin.caller);
  Caller& caller = found->second;
  if (claim.caller_held == 0) {
    caller.waiting.erase(claim.position);
    --waiting_;
    growing_ -= claim.is_growth ? 1 : 0;
  } else {
    holders_.erase(claim.position);
    caller.turn = ++turn_;
    Reduce(claim, claim.amount);
  }
  if (caller.held == 0 && caller.waiting.empty()) {
    callers_.erase(found);
  }
  GrantAll();
}

void ConcurrencyLimiter::Reduce(Claim& claim, std::uint64_t amount) {
  claim.amount -= amount;
  Holding& holding = holdings_.at(&claim.client);
  holding.amount -= amount;
  if (holding.amount == 0) {
    holdings_.erase(&claim.client);
  }
  callers_.at(claim.origin.caller).held -= amount;
  used_ -= amount;
  used_by_pushes_ -= claim.is_push ? amount : 0;
  Count(-static_cast<double>(amount));
}

void ConcurrencyLimiter::Count(double amount) const {
  metrics_.used.Add(amount);
  if (metrics_.used_too != nullptr) {
    metrics_.used_too->Add(amount);
  }
}

// The reserve cannot help a claim that is larger. If one starves, returns the slow client with the largest buffer of a
// caller that has a quarter of the resource besides.
net::Client* ConcurrencyLimiter::FindHoarder(std::chrono::nanoseconds now) const {
  const bool starves = std::ranges::any_of(callers_, [&](const auto& one) {
    const Claim* const claim = one.second.held == 0 ? one.second.waiting.front().get() : nullptr;
    return claim != nullptr && claim->amount > reserve_ && now - claim->since >= kStarvedAfter;
  });
  const Claim* largest = nullptr;
  for (const std::shared_ptr<Claim>& claim : holders_) {
    const bool is_slow = claim->is_for_buffer && now - claim->since >= 2 * kStarvedAfter &&
                         claim->client.due() != net::Client::Time::max();
    if (starves && is_slow &&
        callers_.at(claim->origin.caller).held - claim->amount > options_.capacity / 4 &&
        (largest == nullptr || claim->amount > largest->amount)) {
      largest = claim.get();
    }
  }
  return largest == nullptr ? nullptr : &largest->client;
}

void ConcurrencyLimiter::Evict() {
  const MutexLock lock(mutex_);
  std::vector<net::Client*> clients;
  clients.reserve(holdings_.size());
  for (const auto& [client, holding] : holdings_) {
    clients.push_back(client);
  }
  const auto leaving =
      static_cast<std::size_t>(std::ranges::count_if(clients, &net::Client::is_cut_off));
  const std::chrono::nanoseconds now = clock_.Monotonic();
  net::Client* victim = waiting_ > leaving ? net::MostOverdue(clients, now) : nullptr;
  if (victim == nullptr && leaving == 0 && waiting_ > 0) {
    victim = FindHoarder(now);
  }
  if (victim != nullptr) {
    victim->CutOff();
  }
}

void ConcurrencyLimiter::CountOverdraft() {
  const std::uint64_t amount =
      std::min(real_overdraft_, share_max() - std::min(used_, share_max()));
  Count(static_cast<double>(amount) - static_cast<double>(overdraft_));
  overdraft_ = amount;
}

void ConcurrencyLimiter::SetOverdraft(std::uint64_t amount) {
  const MutexLock lock(mutex_);
  real_overdraft_ = amount;
  CountOverdraft();
  GrantAll();
}

ConcurrencyLimiter::Holdings ConcurrencyLimiter::holdings() const {
  const MutexLock lock(mutex_);
  return holdings_;
}

std::uint64_t ConcurrencyLimiter::overdraft() const {
  const MutexLock lock(mutex_);
  return overdraft_;
}

std::uint64_t ConcurrencyLimiter::used() const {
  const MutexLock lock(mutex_);
  return used_ + real_overdraft_;
}

void ConcurrencyLimiter::ForEach(
    const std::function<void(const net::Origin&, std::uint64_t)>& visit) const {
  const MutexLock lock(mutex_);
  for (const std::shared_ptr<Claim>& claim : holders_) {
    visit(claim->origin, claim->amount);
  }
  for (const auto& [name, caller] : callers_) {
    for (const std::shared_ptr<Claim>& claim : caller.waiting) {
      visit(claim->origin, 0);
    }
  }
}

}  // namespace quorate::service
