#include "peer/internal/other_node.h"

#include <algorithm>
#include <utility>

#include "peer/refusal.h"

namespace quorate::peer::internal {
namespace {

constexpr const char* kConnectionLost = "the connection was lost";

constexpr std::array kOtherChannels = {Channel::kLog, Channel::kCalls, Channel::kBulk};

}  // namespace

OtherNode::OtherNode(Core& core, NodeId id, std::string address)
    : core_(core), id_(id), address_(std::move(address)), heard_(Clock::now()) {
}

void OtherNode::Start() {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    const auto channel = static_cast<Channel>(i);
    lanes_[i] = std::make_shared<Lane>(core_, id_, address_, channel, EventsOf(channel));
  }
  for (const auto& each : lanes_) {
    each->Start();
  }
}

void OtherNode::End() {
  if (state_.exchange(State::kEnded) == State::kAlive) {
    core_.metrics.alive.Add(-1);
  }
  for (const auto& each : lanes_) {
    each->End();
  }
}

void OtherNode::EndCalls() {
  for (const auto& each : lanes_) {
    each->EndCalls();
  }
}

void OtherNode::Reconnect(const std::string& reason) {
  for (const auto& each : lanes_) {
    each->Reconnect(reason);
  }
}

void OtherNode::Hurry() {
  for (const auto& each : lanes_) {
    each->Hurry();
  }
}

PeerState OtherNode::state() const {
  const Clock::time_point heard = std::max(heard_.load(), lanes_[0]->heard());
  return {.node = id_,
          .address = address_,
          .alive = alive(),
          .silent_for = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - heard),
          .refusal = refusal_};
}

Lane::Events OtherNode::EventsOf(Channel channel) {
  if (channel != Channel::kControl) {
    return {.on_connected = [] {},
            .on_failed = [](const Error&) {},
            .on_lost = [](const auto&, auto) {}};
  }
  const auto with_self = [weak = weak_from_this()](auto method) {
    return [weak, method](const auto&... arguments) {
      if (const auto self = weak.lock()) {
        ((*self).*method)(arguments...);
      }
    };
  };
  return {.on_connected = with_self(&OtherNode::OnConnected),
          .on_failed = with_self(&OtherNode::OnFailed),
          .on_lost = with_self(&OtherNode::OnLost)};
}

void OtherNode::OnConnected() {
  may_be_starting_ = false;
  refusal_ = Refusal::kNone;
  for (const Channel channel : kOtherChannels) {
    lane(channel).Hurry();  // Before the report, so that calls made in response wait for them.
  }
  if (std::exchange(lost_, false) && alive()) {
    SetState(State::kSilent, kConnectionLost);
  }
  SetState(State::kAlive, "");
}

void OtherNode::OnFailed(const Error& error) {
  refusal_ = RefusalIn(error.message());
  lost_ = false;
  if (error.code() == Code::kNotFound) {
    SetState(State::kRefused, error.message());
  } else if (state_ != State::kRefused) {
    SetState(State::kSilent, error.message());
  }
  if (may_be_starting_ && Clock::now() - heard_.load() >= core_.options.first_contact_max) {
    may_be_starting_ = false;
    LogUnreachable(error.message());
  }
}

void OtherNode::OnLost(const std::string& reason, Clock::time_point heard) {
  heard_ = heard;
  for (const Channel channel : kOtherChannels) {
    lane(channel).Reconnect("the control connection was lost: " + reason);
  }
  if (Clock::now() - heard >= core_.options.silence_max) {
    SetState(State::kSilent, reason);
  } else {
    lost_ = true;  // The next attempt begins now and shows what has happened.
  }
}

void OtherNode::SetState(State state, const std::string& reason) {
  State before = state_;
  do {
    if (before == state || before == State::kEnded) {
      return;
    }
  } while (!state_.compare_exchange_weak(before, state));
  const bool is_alive = state == State::kAlive;
  if (is_alive) {
    core_.metrics.alive.Add(1);
    core_.logger.Info("node can be reached",
                      {{"node", id_.value}, {"address", std::string_view(address_)}});
  } else {
    if (before == State::kAlive) {
      core_.metrics.alive.Add(-1);
    }
    LogUnreachable(reason);
  }
  core_.handlers.on_change(id_, is_alive, state == State::kRefused);
}

void OtherNode::LogUnreachable(const std::string& reason) {
  // A connection that was replaced at once, as when a node joins, needs no attention. Nor does a former id of this node.
  const bool is_expected = may_be_starting_ || reason == kConnectionLost || SaysAskedItself(reason);
  core_.logger.Log(is_expected ? env::Severity::kInfo : env::Severity::kWarning,
                   "node cannot be reached",
                   {{"node", id_.value},
                    {"address", std::string_view(address_)},
                    {"reason", std::string_view(reason)}});
}

}  // namespace quorate::peer::internal
