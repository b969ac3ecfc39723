// ConcurrencyLimiter: limits the child processes or streamed fetches that run at the same time, and queues requests for a
// permit.
//
// Permits are granted in the order of the requests. While requests wait, the gate closes the
// connections of overdue clients that hold a permit (client.h), at most one for each waiting
// request.
//
// Safe from any thread. Outlives its permits and waiters.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <memory>
#include <stop_token>
#include <string_view>
#include <utility>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "net/asio.h"
#include "net/client.h"
#include "service/channel.h"

namespace quorate::service {

struct ConcurrencyLimiterOptions {
  std::size_t running_max = 16;
  std::size_t waiting_max = 4096;
  std::chrono::milliseconds wait_max{600'000};
  std::string_view what = "fetches";  // Used in error messages; a string constant.
};

class ConcurrencyLimiter {
 public:
  // The right to run one child process. Returned when destroyed.
  class Permit {
   public:
    Permit(ConcurrencyLimiter& gate, net::Client& client) : gate_(&gate), client_(client) {}
    Permit(Permit&& other) noexcept
        : gate_(std::exchange(other.gate_, nullptr)), client_(other.client_) {}
    Permit& operator=(Permit&&) = delete;
    ~Permit() {
      if (gate_ != nullptr) {
        gate_->Release(client_);
      }
    }

   private:
    ConcurrencyLimiter* gate_;
    net::Client& client_;
  };

  ConcurrencyLimiter(ConcurrencyLimiterOptions options, const env::Clock& clock,
                     env::Gauge& running)
      : options_(options), clock_(clock), running_gauge_(running) {}

  ConcurrencyLimiter(const ConcurrencyLimiter&) = delete;
  ConcurrencyLimiter& operator=(const ConcurrencyLimiter&) = delete;

  // Waits for a permit. `client` is the one that the process will work for; it outlives the permit.
  //   kUnavailable  too many requests wait already, or no permit became free in time
  //   kCancelled    `cancelled` was requested during the wait; noticed within a second
  Awaitable<Result<Permit>> Acquire(net::Client& client, std::stop_token cancelled = {});

  // The same, until the client of `source` leaves. REQUIRES: its request was read to the end.
  Awaitable<Result<Permit>> AcquireFor(Source& source);

  // Cuts off an overdue client if more requests wait than permits are about to be returned. Each
  // waiting request calls this every second.
  void Evict();

 private:
  struct Waiter {
    Waiter(const asio::any_io_executor& waiter_executor, net::Client& waiter_client)
        : executor(waiter_executor), client(waiter_client), timer(waiter_executor) {}
    const asio::any_io_executor executor;
    net::Client& client;
    asio::steady_timer timer;  // Used only on `executor`.
    bool granted = false;      // Guarded by the gate's mutex.
  };

  void Release(net::Client& client);
  Awaitable<bool> WaitFor(std::shared_ptr<Waiter> waiter, std::stop_token cancelled);

  const ConcurrencyLimiterOptions options_;
  const env::Clock& clock_;
  env::Gauge& running_gauge_;

  Mutex mutex_;  // Guards the members below.
  std::list<net::Client*> holders_ QUORATE_GUARDED_BY(mutex_);
  std::list<std::shared_ptr<Waiter>> waiting_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::service
