#include "cluster/liveness/detour_links.h"

#include <algorithm>
#include <optional>

#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/rpc/detour_call.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {
namespace {

constexpr int kTicksPerDetourProbe = 3;
// The timeout of probes and messages on a detour. A lost connection ends them earlier.
constexpr std::chrono::seconds kDetourTimeout(10);

}  // namespace

void DetourLinks::SetIdentity(peer::Identity identity) {
  self_ = identity.node;
  direct_->SetIdentity(std::move(identity));
}

void DetourLinks::Stop() {
  if (!stopped_.exchange(true)) {
    direct_->Stop();
  }
}

void DetourLinks::Tick() {
  std::vector<NodeId> reached;
  std::vector<NodeId> lost;
  for (const peer::PeerState& peer : direct_->Peers()) {
    if (peer.alive) {
      reached.push_back(peer.node);
    } else if (peer.refusal == peer::Refusal::kNone) {  // A detour must not evade a refusal.
      lost.push_back(peer.node);
    }
  }
  std::vector<std::pair<NodeId, NodeId>> probes;
  {
    const MutexLock lock(mutex_);
    std::erase_if(cut_, [&](const auto& one) { return std::ranges::count(lost, one.first) == 0; });
    for (const NodeId node : lost) {
      CutLink& link = cut_[node];
      const NodeId via = link.via != NodeId{} || reached.empty()
                             ? link.via
                             : reached[link.failed_probes % reached.size()];
      if (via != NodeId{} && !link.is_probing && ++link.idle_ticks >= kTicksPerDetourProbe) {
        link.is_probing = true;
        link.idle_ticks = 0;
        probes.emplace_back(node, via);
      }
    }
    any_cut_ = !cut_.empty();
  }
  for (const auto& probe : probes) {
    CallVia(probe.second, probe.first, peer::Channel::kControl, "", "", kDetourTimeout,
            [this, probe](const Result<std::string>& answer) {
              Probed(probe.first, probe.second,
                     answer && !QUORATE_INJECTED(injected_bugs, take_no_detour));
            });
  }
}

void DetourLinks::Probed(NodeId to, NodeId via, bool passed) {
  const NodeId next = passed ? via : NodeId{};
  {
    const MutexLock lock(mutex_);
    const auto link = cut_.find(to);
    if (link == cut_.end() || stopped_) {
      return;
    }
    link->second.is_probing = false;
    if (passed) {
      link->second.last_passed = clock_.Monotonic();
    } else {
      ++link->second.failed_probes;
    }
    if (std::exchange(link->second.via, next) == next) {
      return;
    }
  }
  logger_.Info(passed ? "detour found" : "detour lost", {{"node", to.value}, {"via", via.value}});
  handlers_.on_change(to, passed, /*refused=*/false);
}

std::vector<peer::PeerState> DetourLinks::Peers() const {
  std::vector<peer::PeerState> peers = direct_->Peers();
  const MutexLock lock(mutex_);
  for (peer::PeerState& peer : peers) {
    if (const auto link = cut_.find(peer.node); link != cut_.end() && link->second.last_passed &&
                                                !QUORATE_INJECTED(injected_bugs, forget_detours)) {
      peer.since_detour = std::chrono::duration_cast<std::chrono::milliseconds>(
          clock_.Monotonic() - *link->second.last_passed);
    }
  }
  return peers;
}

// 0: the direct link works, or nothing does.
NodeId DetourLinks::Via(NodeId to) const {
  if (!any_cut_ || direct_->IsAlive(to)) {
    return {};
  }
  const MutexLock lock(mutex_);
  const auto link = cut_.find(to);
  return link == cut_.end() ? NodeId{} : link->second.via;
}

NodeId DetourLinks::NextHop(NodeId node) const {
  const NodeId via = Via(node);
  return direct_->NextHop(via == NodeId{} ? node : via);
}

void DetourLinks::Send(NodeId to, peer::Channel channel, std::string message) {
  if (const NodeId via = Via(to); via != NodeId{}) {
    CallVia(via, to, channel, "", std::move(message), kDetourTimeout,
            [](const Result<std::string>&) {});
  } else {
    direct_->Send(to, channel, std::move(message));
  }
}

void DetourLinks::Call(NodeId to, peer::Channel channel, std::string method, std::string request,
                       std::chrono::milliseconds timeout, Callback<Result<std::string>> done) {
  if (const NodeId via = Via(to); via != NodeId{}) {
    ++taken_;
    CallVia(via, to, channel, std::move(method), std::move(request), timeout, std::move(done));
  } else {
    direct_->Call(to, channel, std::move(method), std::move(request), timeout, std::move(done));
  }
}

void DetourLinks::CallVia(NodeId via, NodeId to, peer::Channel channel, std::string method,
                          std::string bytes, std::chrono::milliseconds timeout,
                          Callback<Result<std::string>> done) {
  const internal::DetourCall call{.from = self_,
                                  .to = to,
                                  .channel = static_cast<std::uint64_t>(channel),
                                  .timeout_ms = static_cast<std::uint64_t>(timeout.count()),
                                  .method = std::move(method),
                                  .bytes = std::move(bytes)};
  direct_->Call(via, channel, std::string(internal::kDetour), EncodeFields(call), timeout,
                std::move(done));
}

void DetourLinks::OnDetour(NodeId sender, std::string request,
                           Callback<Result<std::string>> answer) {
  std::optional<internal::DetourCall> call = DecodeFields<internal::DetourCall>(request);
  const bool has_arrived = call && call->to == self_.load();
  if (!call || call->channel > static_cast<std::uint64_t>(peer::Channel::kBulk) ||
      call->method == internal::kDetour || (!has_arrived && call->from != sender)) {
    std::move(answer)(MalformedCall(internal::kDetour));
  } else if (!has_arrived) {
    // The errors of the second link promise the caller the same as those of the first.
    direct_->Call(call->to, static_cast<peer::Channel>(call->channel),
                  std::string(internal::kDetour), std::move(request),
                  std::chrono::milliseconds(call->timeout_ms), std::move(answer));
  } else if (std::ranges::count(direct_->Peers(), call->from, &peer::PeerState::node) == 0) {
    std::move(answer)(Error(Code::kUnavailable, "the caller is not known as a member here"));
  } else if (!call->method.empty()) {
    peer::Identity from;
    from.node = call->from;
    handlers_.on_call(from, call->method, std::move(call->bytes), std::move(answer));
  } else {
    if (!call->bytes.empty()) {
      handlers_.on_message(call->from, std::move(call->bytes));
    }
    std::move(answer)(std::string());
  }
}

}  // namespace quorate::cluster
