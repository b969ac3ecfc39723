// Lane: keeps one connection open to another node, for one channel.
//
// While it connects for the first time, or again after a loss, messages and calls wait in the queue.
// After a failed attempt they fail at once, until a connection is there.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "peer/internal/caller.h"
#include "peer/internal/core.h"

namespace quorate::peer::internal {

// Safe from any thread. The events run on the lane's strand.
class Lane : public std::enable_shared_from_this<Lane> {
 public:
  struct Events {
    std::function<void()> on_connected;
    std::function<void(const Error&)> on_failed;  // See Dial().
    // Why the connection was closed, and when something was heard last.
    std::function<void(const std::string&, std::chrono::steady_clock::time_point)> on_lost;
  };

  // `core` outlives it.
  Lane(Core& core, NodeId node, std::string address, Channel channel, Events events);

  void Start();
  // Closes the connection and makes no other. Its calls end soon, or with EndCalls().
  void End();
  // What TcpLinks::Stop() calls when the threads have ended.
  void EndCalls();

  // Tries to connect now, and lets messages and calls wait for that.
  void Hurry();
  // Closes the connection, if there is one, and makes a new one.
  void Reconnect(const std::string& reason);

  bool Send(std::string message);
  // See Caller::Call().
  [[nodiscard]] CallDone Call(CallRequest request, CallDone done);

  // When something was heard on the present connection; the epoch without one.
  std::chrono::steady_clock::time_point heard() const;

 private:
  Awaitable<void> Keep();
  Awaitable<bool> Attempt();
  Awaitable<void> Pause();
  std::shared_ptr<Caller> current() const;
  std::shared_ptr<Caller> Open();
  void Drop(const Error& reason);

  Core& core_;
  const NodeId node_;
  const std::string address_;
  const Channel channel_;
  const Events events_;
  const Strand strand_;

  // On the strand only.
  asio::steady_timer pause_;
  int failures_ = 0;
  bool hurry_ = false;     // Do not pause before the next attempt.
  bool outdated_ = false;  // The present attempt uses an old identity.

  std::atomic<bool> ended_ = false;
  mutable Mutex mutex_;  // Guards caller_.
  std::shared_ptr<Caller> caller_
      QUORATE_GUARDED_BY(mutex_);  // Null while messages and calls fail at once.
};

}  // namespace quorate::peer::internal
