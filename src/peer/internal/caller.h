// Caller: the side of a connection that sends messages and calls, and waits for the answers.
//
// A call ends exactly once: with its answer, when its time is over, or with End().
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "peer/internal/connection.h"

namespace quorate::peer::internal {

struct CallRequest {
  std::string method;
  std::string bytes;
  std::chrono::milliseconds timeout;
};

using CallDone = Callback<Result<std::string>>;

// Safe from any thread, except for Run().
class Caller : public std::enable_shared_from_this<Caller> {
 public:
  Caller(std::shared_ptr<Connection> connection, PeerMetrics& metrics);

  // Returns false if the message was dropped.
  bool Send(std::string message);

  // Returns `done` if the connection takes no calls now; the caller of this function then ends it.
  // Otherwise `done` runs on the connection's strand or in End().
  [[nodiscard]] CallDone Call(CallRequest request, CallDone done);

  // Connection::Run() with the answers passed to the calls.
  Awaitable<void> Run(std::shared_ptr<Socket> socket,
                      std::function<void(Frame)> on_hello = nullptr);

  // Ends all calls: `not_sent` for those that did not leave the queue, kOutcomeUnknown for others.
  // No call is accepted any more.
  void End(const Error& not_sent);

  Connection& connection() { return *connection_; }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  struct Pending {
    CallDone done;
    TimePoint deadline;
  };

  void OnAnswer(Frame frame);
  CallDone Take(std::uint64_t call);
  void ArmTimer();
  void OnTimer();
  void Expire(std::uint64_t call);

  const std::shared_ptr<Connection> connection_;
  PeerMetrics& metrics_;
  asio::steady_timer timer_;  // On the strand only.

  Mutex mutex_;  // Guards what follows. Taken before the connection's.
  std::map<std::uint64_t, Pending> calls_ QUORATE_GUARDED_BY(mutex_);
  std::set<std::pair<TimePoint, std::uint64_t>> deadlines_ QUORATE_GUARDED_BY(mutex_);
  TimePoint armed_ QUORATE_GUARDED_BY(mutex_) = TimePoint::max();  // When the timer fires.
  std::uint64_t last_call_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool ended_ QUORATE_GUARDED_BY(mutex_) = false;
};

}  // namespace quorate::peer::internal
