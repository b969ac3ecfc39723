#include "grpc/call.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::grpc {
namespace {

constexpr std::size_t kQueuedBytesMax = 256 << 10;

}  // namespace

Call::Call(std::shared_ptr<Link> link, std::shared_ptr<Http2Stream> stream,
           const CallLimits& limits, const env::Clock& clock)
    : link_(std::move(link)),
      stream_(std::move(stream)),
      limits_(limits),
      clock_(clock),
      client_([this] {
        asio::post(link_->stream().get_executor(), [weak = weak_from_this()] {
          if (const std::shared_ptr<Call> call = weak.lock()) {
            call->Cancel(
                Error(Code::kResourceExhausted, "the client was too slow, and others wait"));
          }
        });
      }) {
  if (const auto timeout = ParseTimeout(FindValue(headers(), "grpc-timeout"))) {
    deadline_ = clock_.Monotonic() + *timeout;
  }
  stream_->on_change = [this] { OnChange(); };
  OnChange();
}

Call::~Call() {
  stream_->on_change = [] {};
  if (pipe_ != nullptr) {
    link_->yamux()->Forget(*pipe_);
  }
  if (!finished_) {
    link_->http2().Reset(*stream_);
  }
  link_->Flush();
  if (!is_server_ && link_->yamux() != nullptr) {
    link_->yamux()->OnOffer([] {});
    link_->Close();
  }
}

void Call::OnChange() {
  // A client may still have to read what came before the end.
  if (is_server_ && (stream_->closed || (pipe_ != nullptr && pipe_->reset && !pipe_->end_sent))) {
    Cancel(Error(Code::kCancelled, "the client has cancelled the call"));
  }
  reading_.changed.Notify();
  writing_.changed.Notify();
}

void Call::Cancel(Error why) {
  if (!failure_) {
    failure_ = std::move(why);
    failed_with_backlog_ = !stream_->out.empty();
    cancel_.request_stop();
    reading_.changed.Notify();
    writing_.changed.Notify();
  }
}

void Call::CheckTime() {
  const std::chrono::nanoseconds now = clock_.Monotonic();
  if (deadline_ && now > *deadline_) {
    Cancel(Error(Code::kDeadlineExceeded, "the deadline of the call has passed"));
  }
  // A client that still reads a long answer need not send, and the other way round.
  const auto since = std::max(reading_.waits_since, writing_.waits_since);
  if (!since || now - *since <= limits_.stall_max) {
    return;
  }
  if (!pause_ || writing_.waits_since) {
    Cancel(Error(Code::kDeadlineExceeded, "the client has not sent or read anything for too long"));
  } else if (now - *since > pause_->limit) {
    Cancel(Error(Code::kDeadlineExceeded, pause_->reason));
  }
}

void Call::AllowPause(std::chrono::nanoseconds limit, std::string reason) {
  pause_ = Pause{limit, std::move(reason)};
}

Awaitable<void> Call::WaitFor(Direction& direction) {
  direction.waits_since = clock_.Monotonic();
  const net::Client::Wait wait(client_, direction.side, *direction.waits_since + limits_.timeout);
  co_await direction.changed.Wait();
  direction.waits_since.reset();
}

Awaitable<Status> Call::WaitToRead() {
  co_await WaitFor(reading_);
  co_return std::exchange(interrupted_, false) ? Error(Code::kCancelled, "the read was interrupted")
                                               : Ok();
}

void Call::InterruptRead() {
  interrupted_ = reading_.waits_since.has_value();
  reading_.changed.Notify();
}

Awaitable<Result<std::optional<std::string>>> Call::Read() {
  while (!failure_) {
    std::string_view rest = stream_->in.bytes();
    Result<std::optional<std::string>> message = messages_.Take(rest);
    link_->http2().Consume(*stream_, stream_->in.size() - rest.size());
    if (!stream_->in_ended) {
      link_->Flush();
    }
    if (!message || *message) {
      pause_.reset();
      co_return message;
    }
    if (stream_->in_ended || stream_->closed) {
      co_return messages_.is_between_messages() || !is_server_
          ? std::move(message)
          : Error(Code::kInvalidArgument, "the request ends within a message");
    }
    const Status waited = co_await WaitToRead();
    if (!waited) {
      co_return waited.error();
    }
  }
  co_return *failure_;
}

void Call::Queue(std::string_view frames) {
  if (!frames.empty() && !stream_->closed) {
    stream_->out.Append(frames);
    link_->http2().Send(*stream_);
    link_->Flush();
  }
}

Awaitable<Status> Call::Drain() {
  while (!failure_ && !stream_->closed && stream_->out.size() > kQueuedBytesMax) {
    co_await WaitFor(writing_);
  }
  co_return stream_->closed && !failure_ ? Error(Code::kCancelled, "the call has ended") : Check();
}

void Call::Finish(const CallStatus& status) {
  // Trailers cannot pass bytes that the client does not read. The destructor resets the stream then.
  finished_ = !failed_with_backlog_ || stream_->out.empty();
  if (finished_) {
    link_->http2().End(*stream_, TrailersOf(status));
    link_->Flush();
  }
}

void Call::EndRequests() {
  link_->http2().End(*stream_, {});
  link_->Flush();
}

std::optional<CallStatus> Call::status() const {
  return stream_->in_ended
             ? ParseTrailers(stream_->trailers.empty() ? stream_->headers : stream_->trailers)
             : std::nullopt;
}

Status Call::OpenPipe(std::string_view greeting) {
  if (link_->yamux() == nullptr) {
    return Error(Code::kInvalidArgument, "the connection is not multiplexed");
  }
  pipe_ = link_->yamux()->Open();
  if (pipe_ == nullptr) {
    link_->http2().GoAway();
    return Error(Code::kUnavailable, "the connection has used up its streams");
  }
  pipe_->on_change = [this] { OnChange(); };
  pipe_->out.Append(greeting);
  link_->Flush();
  return Ok();
}

Awaitable<Result<bool>> Call::AcceptPipe(std::string_view greeting) {
  link_->yamux()->OnOffer([this] { OnChange(); });
  for (pipe_ = link_->yamux()->Accept(greeting); pipe_ == nullptr && !failure_ && !has_answer();
       pipe_ = link_->yamux()->Accept(greeting)) {
    co_await WaitFor(reading_);
  }
  co_return failure_ ? Result<bool>(*failure_) : pipe_ != nullptr;
}

Awaitable<Result<std::string>> Call::ReadPipe() {
  while (!failure_ && pipe_->in.empty() && !pipe_->in_ended && !pipe_->reset && !has_answer()) {
    const Status waited = co_await WaitToRead();
    if (!waited) {
      co_return waited.error();
    }
  }
  if (failure_) {
    co_return *failure_;
  }
  std::string bytes(pipe_->in.bytes());
  Yamux::Consume(*pipe_, bytes.size());
  link_->Flush();
  co_return bytes;
}

Awaitable<Status> Call::WritePipe(std::string_view bytes) {
  pipe_->out.Append(failure_ ? "" : bytes);
  link_->Flush();
  while (!failure_ && pipe_->out.size() > kQueuedBytesMax && !has_answer()) {
    co_await WaitFor(writing_);
  }
  co_return Check();
}

Awaitable<Status> Call::ClosePipe() {
  pipe_->out_ended = true;
  link_->Flush();
  while (!failure_ && !pipe_->end_sent) {
    co_await WaitFor(writing_);
  }
  co_return Check();
}

}  // namespace quorate::grpc
