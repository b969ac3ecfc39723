// Call: one end of one gRPC call. It carries bytes, and knows no protobuf.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/clock.h"
#include "grpc/link.h"
#include "grpc/wire.h"
#include "net/client.h"
#include "net/signal.h"

namespace quorate::grpc {

struct CallLimits {
  std::size_t message_bytes_max = kMessageBytesMax;
  // After so long without progress the other side is overdue (net/client.h), and then the call is cancelled.
  std::chrono::nanoseconds timeout = std::chrono::minutes(1);
  std::chrono::nanoseconds stall_max = std::chrono::minutes(10);
};

// Belongs to the strand of its link. One coroutine may read while another one writes. After Cancel() both fail with its reason.
class Call : public std::enable_shared_from_this<Call> {
 public:
  // `clock` outlives it.
  Call(std::shared_ptr<Link> link, std::shared_ptr<Http2Stream> stream, const CallLimits& limits,
       const env::Clock& clock);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const Metadata& headers() const { return stream_->headers; }
  // Of env::Clock::Monotonic().
  const std::optional<std::chrono::nanoseconds>& deadline() const { return deadline_; }
  // Callbacks run on the strand. Any thread may look at it.
  std::stop_token cancelled() const { return cancel_.get_token(); }
  const std::optional<Error>& failure() const { return failure_; }
  net::Client& client() { return client_; }

  // Returns the next message, or nothing after the last one. Also fails like MessageReader.
  Awaitable<Result<std::optional<std::string>>> Read();
  // For a caller who is not trusted with large ones.
  void LimitMessages(std::size_t bytes_max) { messages_ = MessageReader(bytes_max); }
  // Lets the other side take up to `limit` for its next message, whatever CallLimits::stall_max is. Then the call is
  // cancelled with `reason`.
  void AllowPause(std::chrono::nanoseconds limit, std::string reason);
  // Makes a read that waits fail with kCancelled. No byte is lost.
  void InterruptRead();
  // Takes messages with their FrameHead(), without waiting.
  void Queue(std::string_view frames);
  // Waits until little is queued.
  Awaitable<Status> Drain();
  void Cancel(Error why);
  // Cancels the call if its deadline has passed, or if it has waited for too long.
  void CheckTime();

  // For a server.
  void Finish(const CallStatus& status);

  // For a client.
  void EndRequests();
  // After Read() has returned nothing. Nothing: the answer broke off.
  std::optional<CallStatus> status() const;
  const std::string& link_failure() const { return link_->failure(); }
  // The server has not seen the call.
  bool was_refused() const { return stream_->refused || is_connecting(); }
  bool is_connecting() const { return !link_->http2().was_greeted(); }

  // For a server: a stream of plain bytes beside the call. kInvalidArgument: the connection is not multiplexed.
  Status OpenPipe(std::string_view greeting);
  // For a client, after ClientPool::StartWithPipe(). Returns false if the call has ended without such a pipe.
  Awaitable<Result<bool>> AcceptPipe(std::string_view greeting);
  // Empty at the end.
  Awaitable<Result<std::string>> ReadPipe();
  Awaitable<Status> WritePipe(std::string_view bytes);
  // Returns when all bytes and the end are sent, so that the call's answer cannot overtake them.
  Awaitable<Status> ClosePipe();

 private:
  struct Direction {
    net::Client::Side side;
    net::Signal changed{};
    std::optional<std::chrono::nanoseconds> waits_since{};
  };

  struct Pause {
    std::chrono::nanoseconds limit;
    std::string reason;
  };

  void OnChange();
  Awaitable<void> WaitFor(Direction& direction);
  Awaitable<Status> WaitToRead();
  bool has_answer() const { return !is_server_ && (stream_->in_ended || stream_->closed); }
  Status Check() const { return failure_ ? Status(*failure_) : Ok(); }

  const std::shared_ptr<Link> link_;
  const std::shared_ptr<Http2Stream> stream_;
  const CallLimits limits_;
  const env::Clock& clock_;
  const bool is_server_ = stream_->has_headers;
  std::optional<std::chrono::nanoseconds> deadline_;
  net::Client client_;
  MessageReader messages_{limits_.message_bytes_max};
  std::shared_ptr<YamuxStream> pipe_;
  Direction reading_{net::Client::Side::kSends};
  Direction writing_{net::Client::Side::kReads};
  std::optional<Pause> pause_;
  bool failed_with_backlog_ = false;  // Bytes were unsent when the call was cancelled.
  bool interrupted_ = false;
  bool finished_ = false;
  std::optional<Error> failure_;
  std::stop_source cancel_;
};

}  // namespace quorate::grpc
