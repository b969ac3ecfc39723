// Client: knows whether the client of a connection is overdue, and can close the connection.
//
// A client may pause for minutes: a laptop changes networks, or `git` compresses a large file. The
// server tolerates that while it has free connections and child processes. When one of these runs
// out, it closes the connection of the client that is overdue for longest (MostOverdue()).
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <ranges>
#include <string>
#include <utility>

#include "env/stage_times.h"

namespace quorate::net {

// For whom, and on what, a request works.
struct Origin {
  std::string caller{};
  std::string repository{};  // May be empty.
};

class Client {
 public:
  using Time = std::chrono::nanoseconds;  // Of env::Clock::Monotonic().
  enum class Side { kSends, kReads };

  // `cut_off` closes the connection. It is called from any thread, also under locks, so it must
  // only post.
  explicit Client(std::function<void()> cut_off) : cut_off_(std::move(cut_off)) {}

  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Of the current request. It is set before that request does any work.
  const Origin& origin() const { return origin_; }
  void set_origin(Origin origin) { origin_ = std::move(origin); }
  env::StageTimes& times() { return times_; }

  // Exists while the connection waits for its client to send, or to read. The client is overdue
  // from `due` on. At most one for each side at a time.
  class Wait {
   public:
    Wait(Client& client, Side side, Time due)
        : due_(side == Side::kSends ? client.sends_due_ : client.reads_due_) {
      due_.store(due, std::memory_order_relaxed);
    }
    ~Wait() { due_.store(kNoWait, std::memory_order_relaxed); }
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;

   private:
    std::atomic<Time>& due_;
  };

  // Any thread. Returns the time from which the client is overdue. Time::max() if the server does
  // not wait for it, or has cut it off. A client that is in time on one side is not overdue.
  Time due() const {
    const Time due = std::max(sends_due_.load(std::memory_order_relaxed),
                              reads_due_.load(std::memory_order_relaxed));
    return due == kNoWait || is_cut_off() ? Time::max() : due;
  }

  // Any thread. Closes the connection.
  void CutOff() {
    if (!cut_.exchange(true)) {
      cut_off_();
    }
  }
  bool is_cut_off() const { return cut_.load(); }

 private:
  static constexpr Time kNoWait = Time::min();

  const std::function<void()> cut_off_;
  Origin origin_;
  env::StageTimes times_;
  std::atomic<Time> sends_due_{kNoWait};
  std::atomic<Time> reads_due_{kNoWait};
  std::atomic<bool> cut_{false};
};

// While it exists, a connection reports the departure of its client to the function that it was given.
class GoneWatch {
 public:
  virtual ~GoneWatch() = default;
};

// Returns the client that is overdue for longest at `now`; null if none is. `clients` is a range of
// pointers.
template <std::ranges::forward_range Clients>
Client* MostOverdue(Clients&& clients, Client::Time now) {
  const auto first = std::ranges::min_element(clients, {}, [](Client* c) { return c->due(); });
  return first == std::ranges::end(clients) || (*first)->due() > now ? nullptr : *first;
}

}  // namespace quorate::net
