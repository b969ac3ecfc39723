#include "service/admission/concurrency_limiter.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::service {
namespace {

constexpr std::chrono::seconds kSpacePeriod{1};

}  // namespace

Awaitable<Result<ConcurrencyLimiter::Permit>> ConcurrencyLimiter::Acquire(
    net::Client& client, std::stop_token cancelled) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  std::shared_ptr<Waiter> waiter;
  {
    const MutexLock lock(mutex_);
    if (holders_.size() < options_.running_max) {
      holders_.push_back(&client);
      running_gauge_.Add(1);
      co_return Permit(*this, client);
    }
    if (waiting_.size() >= options_.waiting_max) {
      co_return Error(Code::kUnavailable, fmt::format("too many {} wait already", options_.what));
    }
    waiter = std::make_shared<Waiter>(executor, client);
    waiting_.push_back(waiter);
  }
  if (co_await WaitFor(waiter, cancelled)) {
    co_return Permit(*this, client);
  }
  if (cancelled.stop_requested()) {
    co_return Error(Code::kCancelled, "the client is gone");
  }
  co_return Error(Code::kUnavailable, fmt::format("too many {} are running", options_.what));
}

Awaitable<Result<ConcurrencyLimiter::Permit>> ConcurrencyLimiter::AcquireFor(Source& source) {
  std::stop_source gone;
  const std::unique_ptr<net::GoneWatch> watch = source.WatchGone([&gone] { gone.request_stop(); });
  co_return co_await Acquire(source.client(), gone.get_token());
}

// Returns true if the waiter got a permit. Otherwise its time is over or its client left, and it is
// no longer in the queue.
Awaitable<bool> ConcurrencyLimiter::WaitFor(std::shared_ptr<Waiter> waiter,
                                            std::stop_token cancelled) {
  using SteadyClock = std::chrono::steady_clock;
  const SteadyClock::time_point end = SteadyClock::now() + options_.wait_max;
  for (;;) {
    Evict();
    waiter->timer.expires_at(std::min(end, SteadyClock::now() + kSpacePeriod));
    error_code waited;
    co_await waiter->timer.async_wait(asio::redirect_error(asio::use_awaitable, waited));
    const MutexLock lock(mutex_);
    if (waiter->granted) {
      co_return true;
    }
    if (SteadyClock::now() >= end || cancelled.stop_requested()) {
      waiting_.remove(waiter);
      co_return false;
    }
  }
}

void ConcurrencyLimiter::Evict() {
  const MutexLock lock(mutex_);
  const auto leaving = std::ranges::count_if(holders_, &net::Client::is_cut_off);
  if (waiting_.size() <= static_cast<std::size_t>(leaving)) {
    return;
  }
  if (net::Client* const client = net::MostOverdue(holders_, clock_.Monotonic())) {
    client->CutOff();
  }
}

// Passes the permit to the first waiting request, if there is one.
void ConcurrencyLimiter::Release(net::Client& client) {
  const MutexLock lock(mutex_);
  holders_.erase(std::ranges::find(holders_, &client));
  if (waiting_.empty()) {
    running_gauge_.Add(-1);
    return;
  }
  const std::shared_ptr<Waiter> next = waiting_.front();
  waiting_.pop_front();
  next->granted = true;
  holders_.push_back(&next->client);
  asio::post(next->executor, [next] { next->timer.cancel(); });
}

}  // namespace quorate::service
