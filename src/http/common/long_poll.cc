#include "http/common/long_poll.h"

#include <cstdint>
#include <functional>
#include <utility>

#include "net/hop.h"

namespace quorate::http {

Result<std::chrono::nanoseconds> DeadlineOfLongPoll(const Request& request) {
  constexpr std::uint64_t kWaitSecondsMax = 60;
  const std::chrono::seconds wait(QUORATE_TRY(request.QueryNumber("wait", 0, 0, kWaitSecondsMax)));
  return request.services.deps.clock.Monotonic() + wait;
}

Awaitable<bool> WaitForEntry(const service::Services& services, Exchange& exchange,
                             txn::TransactionManager& partition, Lsn seen,
                             std::chrono::nanoseconds deadline) {
  constexpr std::chrono::milliseconds kWaitTick{
      200};  // Between checks whether to continue waiting.
  bool gone = false;
  const auto watch =
      exchange.body().finished() ? exchange.WatchGone([&gone] { gone = true; }) : nullptr;
  std::uint64_t ticket = 0;
  bool over = false;
  auto start = [&](Callback<bool> done) {
    ticket =
        partition.WatchApplied(seen, [done = std::move(done)]() mutable { std::move(done)(true); });
  };
  std::function<Awaitable<void>()> tick = [&]() -> Awaitable<void> {
    over = gone || services.stopping.load() || services.deps.clock.Monotonic() >= deadline;
    if (over) {
      partition.EndWatch(ticket);
    }
    co_return;
  };
  co_await net::AwaitWithTicks<bool>(kWaitTick, std::move(tick), std::move(start));
  co_return !over && !gone;
}

}  // namespace quorate::http
