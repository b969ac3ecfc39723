// Connection sends and receives frames on one socket, after the hellos.
//
// It can queue frames before it has its socket. The queue is bounded in bytes, but it takes one
// frame beyond that bound besides the others.
//
// A side that has written a message or a call closes the connection after `silence_max` without a
// byte, and the receiver writes something within a quarter of that time. Otherwise a side waits for
// the idle limit, and the other one pings after three fifths of it. A connection that was idle may
// stay silent a little longer, so it survives the same delay as a busy one.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/mutex.h"
#include "peer/internal/frame.h"
#include "peer/internal/peer_metrics.h"
#include "peer/internal/socket.h"

namespace quorate::peer::internal {

using Clock = std::chrono::steady_clock;

struct ConnectionLimits {
  std::size_t body_bytes_max;
  std::size_t queue_bytes_max;
  std::chrono::milliseconds silence_max;
};

// Safe from any thread, except for Run().
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using OnFrame = std::function<void(Frame)>;

  // Frames of several MiB are handled on `worker`, if there is one, so that they delay no other connection.
  Connection(Strand strand, ConnectionLimits limits, ChannelMetrics& metrics,
             asio::io_context* worker = nullptr);

  // Returns false if the connection is closed or its queue is full.
  // REQUIRES: the body is not larger than limits().body_bytes_max.
  bool Send(Frame frame);

  // Returns true if the call has not left the queue; then it never will. Also after Close().
  // REQUIRES: the calls were sent in the order of their numbers.
  bool Withdraw(std::uint64_t call);

  // Before Run(), on the side that wrote the last hello: the other side's first byte takes a round trip longer.
  void AllowForFirstByte(std::chrono::milliseconds time) { allowance_ = time; }

  // Before Run(), on both sides: sets the idle limit. Without it, the limit is `silence_max`, and
  // both sides always write as often as if they had received a message.
  void AllowIdle(std::chrono::milliseconds time) {
    idle_max_ = std::max(limits_.silence_max, time);
    idle_ping_after_ = idle_max_ * 3 / 5;
  }

  // Runs on the strand until the connection is closed. Passes each frame to `on_frame`, except for
  // pings. The socket must have been made with the same strand.
  Awaitable<void> Run(std::shared_ptr<Socket> socket, OnFrame on_frame);

  // The first reason counts. A frame may still be being handled when it returns.
  void Close(std::string reason);
  // The same, but returns only when no frame is being handled. Not from `on_frame`.
  void Expel(std::string reason);

  bool closed() const;
  std::string reason() const;  // Why it was closed.
  const ConnectionLimits& limits() const { return limits_; }
  const Strand& strand() const { return strand_; }
  std::chrono::steady_clock::time_point heard() const { return heard_; }

 private:
  void Flush();
  std::uint64_t TakeBatch();
  Clock::time_point PingDue() const;
  Clock::time_point SilenceEnd() const;
  void NoteHeard();
  void OweSign();
  void Watch();
  void OnDeadline();
  Awaitable<void> Read();
  std::optional<Frame> HandleSmall(FrameReader& reader, std::string_view& bytes);
  Awaitable<void> HandleLarge(Frame& frame);
  bool Handle(Frame frame);

  const Strand strand_;
  const ConnectionLimits limits_;
  ChannelMetrics& metrics_;
  asio::io_context* const worker_;

  // On the strand only.
  std::shared_ptr<Socket> socket_;
  OnFrame on_frame_;
  asio::steady_timer deadline_;
  Clock::time_point armed_ = Clock::time_point::max();
  Clock::time_point wrote_at_;
  std::chrono::milliseconds idle_max_ = limits_.silence_max;
  std::chrono::milliseconds idle_ping_after_ = limits_.silence_max / 4;
  // The first message or call that has arrived since the last write, and that has left since the last read.
  std::optional<Clock::time_point> owes_sign_since_;
  std::optional<Clock::time_point> awaits_sign_since_;
  std::chrono::milliseconds allowance_{0};       // Beyond silence_max.
  asio::steady_timer* large_handled_ = nullptr;  // Set while the worker has a frame.
  std::string batch_;  // What is being written: small frames, then perhaps a large body.
  std::string large_;

  std::atomic<std::chrono::steady_clock::time_point> heard_;

  Mutex handling_;       // Held while a frame is handled. Taken before mutex_.
  mutable Mutex mutex_;  // Guards what follows.
  std::deque<Frame> queue_ QUORATE_GUARDED_BY(mutex_);
  std::size_t queued_bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool has_oversized_ QUORATE_GUARDED_BY(mutex_) = false;  // Not counted in queued_bytes_.
  std::uint64_t last_taken_call_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::set<std::uint64_t> withdrawn_
      QUORATE_GUARDED_BY(mutex_);  // In the queue, and not to be sent.
  bool flushing_ QUORATE_GUARDED_BY(mutex_) =
      true;  // Flush() will look at the queue; at first, Run() calls it.
  bool closed_ QUORATE_GUARDED_BY(mutex_) = false;
  std::string reason_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::peer::internal
