#include "peer/internal/lane.h"

#include <algorithm>
#include <random>
#include <utility>

#include "peer/internal/dial.h"

namespace quorate::peer::internal {
namespace {

// A connection that ends sooner counts as a failed attempt, so that two nodes that keep closing
// each other's connections do not do so without a pause.
constexpr std::chrono::seconds kShortLife{1};

// Half of the delay and a random part of the other half.
std::chrono::milliseconds WithJitter(std::chrono::milliseconds delay) {
  thread_local std::minstd_rand random(std::random_device{}());
  const auto half = delay.count() / 2;
  return std::chrono::milliseconds(half +
                                   std::uniform_int_distribution<std::int64_t>(0, half)(random));
}

}  // namespace

Lane::Lane(Core& core, NodeId node, std::string address, Channel channel, Events events)
    : core_(core),
      node_(node),
      address_(std::move(address)),
      channel_(channel),
      events_(std::move(events)),
      strand_(core.NewStrand(channel)),
      pause_(strand_) {
}

void Lane::Start() {
  Open();
  Spawn(strand_, [self = shared_from_this()] { return self->Keep(); });
}

void Lane::End() {
  ended_ = true;
  Reconnect("the node was removed or has another address");
}

void Lane::EndCalls() {
  Drop(Error(Code::kUnavailable, "this node is stopping"));
}

void Lane::Hurry() {
  Open();
  asio::post(strand_, [self = shared_from_this()] {
    self->hurry_ = true;
    self->pause_.cancel();
  });
}

void Lane::Reconnect(const std::string& reason) {
  if (const auto caller = current()) {
    caller->connection().Close(reason);
  }
  asio::post(strand_, [self = shared_from_this()] {
    self->outdated_ = true;
    self->hurry_ = true;
    self->pause_.cancel();
  });
}

bool Lane::Send(std::string message) {
  const auto caller = current();
  return caller != nullptr && caller->Send(std::move(message));
}

CallDone Lane::Call(CallRequest request, CallDone done) {
  const auto caller = current();
  return caller == nullptr ? std::move(done) : caller->Call(std::move(request), std::move(done));
}

Clock::time_point Lane::heard() const {
  const auto caller = current();
  return caller == nullptr ? Clock::time_point() : caller->connection().heard();
}

Awaitable<void> Lane::Keep() {
  while (!ended_) {
    const Clock::time_point began = Clock::now();
    const bool connected = co_await Attempt();
    if (connected && Clock::now() - began > kShortLife) {
      failures_ = 0;
    } else {
      ++failures_;
    }
    if (!ended_ && failures_ > 0) {
      co_await Pause();
    }
  }
}

// Returns false if no connection was made, and else when it is closed.
Awaitable<bool> Lane::Attempt() {
  hurry_ = false;
  outdated_ = false;
  if (failures_ == 0) {
    Open();
  }
  const Result<Dialed> dialed = co_await Dial(core_, strand_, address_, core_.tls(), channel_,
                                              node_, /*patient=*/failures_ > 0);
  if (ended_ || outdated_) {
    Drop(Error(Code::kUnavailable, "the connection is being replaced"));
    co_return false;
  }
  if (!dialed) {
    Drop(Error(Code::kUnavailable, dialed.error().message()));
    events_.on_failed(dialed.error());
    co_return false;
  }
  const auto caller = Open();
  core_.Agree(caller->connection(), channel_, dialed->other.versions);
  events_.on_connected();
  co_await caller->Run(dialed->socket);
  const std::string reason = caller->connection().reason();
  Drop(Error(Code::kUnavailable, reason));
  events_.on_lost(reason, caller->connection().heard());
  co_return true;
}

Awaitable<void> Lane::Pause() {
  const int doublings = std::min(failures_ - 1, 10);
  const auto delay = std::min(core_.options.retry_min * (1 << doublings), core_.options.retry_max);
  if (!hurry_) {
    pause_.expires_after(WithJitter(delay));
    error_code ignored;
    co_await pause_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

std::shared_ptr<Caller> Lane::current() const {
  const MutexLock lock(mutex_);
  return caller_;
}

std::shared_ptr<Caller> Lane::Open() {
  const MutexLock lock(mutex_);
  if (caller_ == nullptr) {
    caller_ = std::make_shared<Caller>(
        std::make_shared<Connection>(strand_, core_.LimitsOf(channel_), core_.metrics.of(channel_)),
        core_.metrics);
  }
  return caller_;
}

// Ends the calls that wait; new ones fail at once.
void Lane::Drop(const Error& reason) {
  std::shared_ptr<Caller> caller;
  {
    const MutexLock lock(mutex_);
    caller = std::exchange(caller_, nullptr);
  }
  if (caller != nullptr) {
    caller->End(reason);
  }
}

}  // namespace quorate::peer::internal
