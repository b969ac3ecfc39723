#include "peer/internal/connection.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"

namespace quorate::peer::internal {
namespace {

constexpr std::size_t kReadBytes = 64 << 10;
constexpr std::size_t kBatchBytesMax = 1 << 20;
constexpr std::size_t kCopiedBytesMax = 32 << 10;  // Larger bodies are written from their place.
constexpr std::size_t kHandledInPlaceBytesMax = 4 << 20;

bool NeedsSign(const Frame& frame) {
  return frame.kind == FrameKind::kMessage || frame.kind == FrameKind::kCall;
}

}  // namespace

Connection::Connection(Strand strand, ConnectionLimits limits, ChannelMetrics& metrics,
                       asio::io_context* worker)
    : strand_(std::move(strand)),
      limits_(limits),
      metrics_(metrics),
      worker_(worker),
      deadline_(strand_),
      heard_(Clock::now()) {
}

bool Connection::Send(Frame frame) {
  QUORATE_CHECK(frame.body.size() <= limits_.body_bytes_max);
  const std::size_t size = frame.size();
  {
    const MutexLock lock(mutex_);
    const bool oversized = size > limits_.queue_bytes_max;
    if (closed_ || (oversized ? has_oversized_ : queued_bytes_ + size > limits_.queue_bytes_max)) {
      return false;
    }
    has_oversized_ = has_oversized_ || oversized;
    queued_bytes_ += oversized ? 0 : size;
    queue_.push_back(std::move(frame));
    if (std::exchange(flushing_, true)) {
      return true;
    }
  }
  // Never at once, also on the strand: the answers to a batch of calls shall leave together.
  asio::post(strand_, [self = shared_from_this()] { self->Flush(); });
  return true;
}

bool Connection::Withdraw(std::uint64_t call) {
  const MutexLock lock(mutex_);
  if (call <= last_taken_call_) {
    return false;
  }
  if (!closed_) {
    withdrawn_.insert(call);
  }
  return true;
}

Awaitable<void> Connection::Run(std::shared_ptr<Socket> socket, OnFrame on_frame) {
  socket_ = std::move(socket);
  on_frame_ = std::move(on_frame);
  heard_ = wrote_at_ = Clock::now();
  if (!closed()) {
    Watch();
    Flush();
    co_await Read();
  }
  deadline_.cancel();
  socket_->Close();
  on_frame_ = nullptr;  // It may own this connection.
}

void Connection::Close(std::string reason) {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(closed_, true)) {
      return;
    }
    reason_ = std::move(reason);
  }
  asio::post(strand_, [self = shared_from_this()] {
    if (self->socket_ != nullptr) {
      self->socket_->Close();
    }
  });
}

void Connection::Expel(std::string reason) {
  Close(std::move(reason));  // First, so that the next frame is not handled.
  const MutexLock lock(handling_);
}

bool Connection::closed() const {
  const MutexLock lock(mutex_);
  return closed_;
}

std::string Connection::reason() const {
  const MutexLock lock(mutex_);
  return reason_;
}

// Writes what is queued, and continues until the queue is empty.
void Connection::Flush() {
  const std::size_t size = TakeBatch();
  if (size == 0) {
    return;
  }
  wrote_at_ = Clock::now();
  owes_sign_since_.reset();
  Watch();
  metrics_.sent_bytes.Add(static_cast<double>(size));
  socket_->Write({asio::buffer(batch_), asio::buffer(large_)},
                 [self = shared_from_this()](const error_code& failed) {
                   if (failed) {
                     self->Close(failed.message());
                   } else {
                     self->Flush();
                   }
                 });
}

// Moves frames from the queue to batch_ and large_. Returns their size.
std::size_t Connection::TakeBatch() {
  batch_.clear();
  std::string().swap(large_);  // Frees the memory.
  const MutexLock lock(mutex_);
  while (!closed_ && !queue_.empty() && large_.empty() &&
         (batch_.empty() || batch_.size() + queue_.front().size() <= kBatchBytesMax)) {
    Frame frame = std::move(queue_.front());
    queue_.pop_front();
    if (frame.size() > limits_.queue_bytes_max) {
      has_oversized_ = false;
    } else {
      queued_bytes_ -= frame.size();
    }
    if (frame.kind == FrameKind::kCall) {
      last_taken_call_ = frame.call;
      if (withdrawn_.erase(frame.call) > 0) {
        continue;
      }
    }
    if (NeedsSign(frame) && !awaits_sign_since_) {
      awaits_sign_since_ = Clock::now();
    }
    AppendFrameHeader(batch_, frame);
    large_ = std::move(frame.body);
    if (large_.size() <= kCopiedBytesMax) {
      batch_ += large_;
      large_.clear();
    }
  }
  flushing_ = !batch_.empty();
  return batch_.size() + large_.size();
}

Clock::time_point Connection::PingDue() const {
  const bool is_awaited = owes_sign_since_ || large_handled_ != nullptr;
  const Clock::time_point idle_due = wrote_at_ + idle_ping_after_;
  return is_awaited
             ? std::min(idle_due, owes_sign_since_.value_or(wrote_at_) + limits_.silence_max / 4)
             : idle_due;
}

Clock::time_point Connection::SilenceEnd() const {
  const Clock::time_point idle_end = heard_.load() + idle_max_;
  return allowance_ + (awaits_sign_since_
                           ? std::min(idle_end, *awaits_sign_since_ + limits_.silence_max)
                           : idle_end);
}

void Connection::NoteHeard() {
  const Clock::time_point now = Clock::now();
  const bool was_idle = now - heard_.exchange(now) > limits_.silence_max / 3;
  allowance_ = was_idle ? limits_.silence_max / 4 : std::chrono::milliseconds(0);
  awaits_sign_since_.reset();
}

void Connection::OweSign() {
  owes_sign_since_ = owes_sign_since_.value_or(heard_.load());
}

// Moves the timer with the deadline, so that regular traffic causes no wake-up. Small delays are ignored, because
// moving the timer costs a system call.
void Connection::Watch() {
  const Clock::time_point due = std::min(PingDue(), SilenceEnd());
  if ((armed_ <= due && due - armed_ < limits_.silence_max / 16) || closed()) {
    return;
  }
  deadline_.expires_at(armed_ = due);
  deadline_.async_wait([self = shared_from_this(), due](const error_code& cancelled) {
    if (!cancelled && self->armed_ == due && !self->closed()) {
      self->OnDeadline();
    }
  });
}

void Connection::OnDeadline() {
  const Clock::time_point now = Clock::now();
  const auto late = now - std::exchange(armed_, Clock::time_point::max());
  // If this process itself was stopped, or does not read now, the other side's pings may still wait in the kernel.
  if (late > limits_.silence_max / 8 || large_handled_ != nullptr) {
    heard_ = now;
    awaits_sign_since_ = awaits_sign_since_.transform([now](auto) { return now; });
  }
  if (now >= SilenceEnd()) {
    const auto silent = std::chrono::duration_cast<std::chrono::milliseconds>(now - heard_.load());
    Close(fmt::format("nothing was heard for {} ms", silent.count()));
    return;
  }
  if (now >= PingDue()) {
    wrote_at_ = now;  // A long write may delay the ping.
    owes_sign_since_.reset();
    Send(Frame{});
  }
  Watch();
}

Awaitable<void> Connection::Read() {
  FrameReader reader(limits_.body_bytes_max + kFrameHeaderBytes + 255);
  std::string buffer(kReadBytes, '\0');
  while (!closed()) {
    // The rest of a large body goes straight to its place.
    const bool direct = reader.missing() >= buffer.size();
    const std::span<char> into = direct ? reader.FreeBuffer() : std::span<char>(buffer);
    error_code failed;
    const std::size_t size =
        co_await socket_->ReadSome(asio::buffer(into.data(), into.size()), failed);
    if (failed) {
      Close(failed.message());
      co_return;
    }
    NoteHeard();
    metrics_.received_bytes.Add(static_cast<double>(size));
    if (direct) {
      reader.Filled(size);
    }
    std::string_view bytes = std::string_view(buffer).substr(0, direct ? 0 : size);
    std::optional<Frame> large = HandleSmall(reader, bytes);
    while (large) {
      co_await HandleLarge(*large);
      large = HandleSmall(reader, bytes);
    }
    if (reader.missing() > 0) {  // The sender of a long frame waits, too.
      OweSign();
    }
    Watch();
  }
}

// Stops at a frame for the worker, and returns it.
std::optional<Frame> Connection::HandleSmall(FrameReader& reader, std::string_view& bytes) {
  while (true) {
    Result<std::optional<Frame>> frame = reader.Next(bytes);
    if (!frame) {
      Close(frame.error().message());
      return std::nullopt;
    }
    if (frame->has_value() && NeedsSign(**frame)) {
      OweSign();
    }
    if (!frame->has_value() ||
        (worker_ != nullptr && (*frame)->body.size() > kHandledInPlaceBytesMax)) {
      return *std::move(frame);
    }
    if (!Handle(**std::move(frame))) {
      return std::nullopt;
    }
  }
}

// Nothing is read meanwhile, so frames keep their order.
Awaitable<void> Connection::HandleLarge(Frame& frame) {
  asio::steady_timer handled(strand_, Clock::time_point::max());
  large_handled_ = &handled;
  Watch();
  asio::post(worker_->get_executor(),
             [self = shared_from_this(), frame = std::move(frame)]() mutable {
               self->Handle(std::move(frame));
               const Strand strand = self->strand_;
               asio::post(strand, [self = std::move(self)] { self->large_handled_->cancel(); });
             });
  error_code cancelled;
  co_await handled.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
  large_handled_ = nullptr;
}

// Returns false if the connection is closed.
bool Connection::Handle(Frame frame) {
  const MutexLock lock(handling_);
  if (closed()) {
    return false;
  }
  if (frame.kind != FrameKind::kPing) {
    on_frame_(std::move(frame));
  }
  return true;
}

}  // namespace quorate::peer::internal
