#include "peer/internal/caller.h"

#include <vector>

namespace quorate::peer::internal {

Caller::Caller(std::shared_ptr<Connection> connection, PeerMetrics& metrics)
    : connection_(std::move(connection)), metrics_(metrics), timer_(connection_->strand()) {
}

bool Caller::Send(std::string message) {
  return connection_->Send(
      {.kind = FrameKind::kMessage, .call = 0, .head = "", .body = std::move(message)});
}

CallDone Caller::Call(CallRequest request, CallDone done) {
  const TimePoint deadline = std::chrono::steady_clock::now() + request.timeout;
  bool arm = false;
  {
    // Held while sending, so that calls are queued in the order of their numbers and no answer
    // arrives before its call is known.
    const MutexLock lock(mutex_);
    const std::uint64_t call = last_call_ + 1;
    if (ended_ || !connection_->Send({.kind = FrameKind::kCall,
                                      .call = call,
                                      .head = std::move(request.method),
                                      .body = std::move(request.bytes)})) {
      return done;
    }
    last_call_ = call;
    calls_.emplace(call, Pending{.done = std::move(done), .deadline = deadline});
    deadlines_.emplace(deadline, call);
    if (deadline < armed_) {
      armed_ = deadline;
      arm = true;
    }
  }
  if (arm) {
    asio::post(connection_->strand(), [self = shared_from_this()] { self->ArmTimer(); });
  }
  return nullptr;
}

Awaitable<void> Caller::Run(std::shared_ptr<Socket> socket, std::function<void(Frame)> on_hello) {
  co_await connection_->Run(std::move(socket), [this, on_hello](Frame frame) {
    if (frame.kind == FrameKind::kAnswer || frame.kind == FrameKind::kFailure) {
      OnAnswer(std::move(frame));
    } else if (frame.kind == FrameKind::kHello && on_hello != nullptr) {
      on_hello(std::move(frame));
    } else {
      connection_->Close("an unexpected frame arrived");
    }
  });
}

void Caller::OnAnswer(Frame frame) {
  CallDone done = Take(frame.call);
  if (done == nullptr) {
    return;  // Its time was over.
  }
  metrics_.calls_answered.Add();
  if (frame.kind == FrameKind::kAnswer) {
    std::move(done)(std::move(frame.body));
  } else {
    std::move(done)(ErrorOf(std::move(frame)));
  }
}

// Returns null if the call has ended.
CallDone Caller::Take(std::uint64_t call) {
  const MutexLock lock(mutex_);
  auto entry = calls_.extract(call);
  if (entry.empty()) {
    return nullptr;
  }
  deadlines_.erase({entry.mapped().deadline, call});
  return std::move(entry.mapped().done);
}

void Caller::ArmTimer() {
  {
    const MutexLock lock(mutex_);
    if (ended_ || deadlines_.empty()) {
      armed_ = TimePoint::max();
      return;
    }
    armed_ = deadlines_.begin()->first;
    timer_.expires_at(armed_);
  }
  timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
    if (!cancelled) {
      self->OnTimer();
    }
  });
}

void Caller::OnTimer() {
  std::vector<std::uint64_t> due;
  {
    const MutexLock lock(mutex_);
    const TimePoint now = std::chrono::steady_clock::now();
    for (const auto& [deadline, call] : deadlines_) {
      if (deadline > now) {
        break;
      }
      due.push_back(call);
    }
  }
  for (const std::uint64_t call : due) {
    Expire(call);
  }
  ArmTimer();
}

void Caller::Expire(std::uint64_t call) {
  CallDone done = Take(call);
  if (done == nullptr) {
    return;
  }
  if (connection_->Withdraw(call)) {
    metrics_.calls_not_sent.Add();
    std::move(done)(Error(Code::kUnavailable, "the request could not be sent in time"));
  } else {
    metrics_.calls_unknown.Add();
    std::move(done)(Error(Code::kOutcomeUnknown, "no answer in time"));
  }
}

void Caller::End(const Error& not_sent) {
  std::map<std::uint64_t, Pending> calls;
  {
    const MutexLock lock(mutex_);
    ended_ = true;
    calls = std::exchange(calls_, {});
    deadlines_.clear();
  }
  connection_->Close(not_sent.message());
  asio::post(connection_->strand(), [self = shared_from_this()] { self->timer_.cancel(); });
  for (auto& [call, pending] : calls) {
    if (connection_->Withdraw(call)) {
      metrics_.calls_not_sent.Add();
      std::move(pending.done)(not_sent);
    } else {
      metrics_.calls_unknown.Add();
      std::move(pending.done)(Error(Code::kOutcomeUnknown,
                                    "the connection was lost before the "
                                    "answer: " +
                                        connection_->reason()));
    }
  }
}

}  // namespace quorate::peer::internal
