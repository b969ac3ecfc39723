#include "cluster/liveness/node_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/rpc/calls.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;

constexpr microseconds kClockDifferenceMax = seconds(1);
constexpr seconds kHealthTimeout(1);
// The answer was written at some moment of the call. A longer one says too little about the clock.
constexpr milliseconds kCallMax(500);
constexpr seconds kHeardMax(5);

bool Differs(std::int64_t ahead) {
  return std::abs(ahead) > kClockDifferenceMax.count();
}

}  // namespace

bool HealthReport::MayLead() const {
  return (!slow_log && !full_disk && !Differs(ahead)) ||
         QUORATE_INJECTED(injected_bugs, lead_when_unwell);
}

std::vector<std::string> HealthReport::Problems() const {
  std::vector<std::string> problems;
  if (Differs(ahead)) {
    problems.push_back(fmt::format("its clock is {:.1f} s {} most others",
                                   static_cast<double>(std::abs(ahead)) / 1e6,
                                   ahead > 0 ? "ahead of" : "behind"));
  }
  if (slow_log) {
    problems.emplace_back("a write of its log took more than a second");
  }
  if (full_disk) {
    problems.emplace_back("its disk is almost full");
  }
  return problems;
}

microseconds AheadOfMost(std::vector<microseconds> ahead_of_others) {
  ahead_of_others.emplace_back(0);  // Of itself.
  std::ranges::sort(ahead_of_others);
  const std::size_t size = ahead_of_others.size();
  const microseconds low = ahead_of_others[(size - 1) / 2];
  const microseconds high = ahead_of_others[size / 2];
  return std::chrono::abs(low) < std::chrono::abs(high) ? low : high;
}

NodeHealth::NodeHealth(const Deps& deps) : deps_(deps) {
}

void NodeHealth::Poll() {
  const bool full = !deps_.guard.Check().has_value();
  if (full && !full_disk_) {
    full_since_ = deps_.clock.Monotonic();
  }
  full_disk_ = full;
}

void NodeHealth::AskOthers() {
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (!peer.alive) {
      continue;
    }
    const nanoseconds began = deps_.clock.Monotonic();
    const microseconds wall = deps_.clock.WallUnix();
    deps_.links.Call(
        peer.node, peer::Channel::kCalls, std::string(internal::kHealth), "", kHealthTimeout,
        [state = state_, &clock = deps_.clock, node = peer.node, began,
         wall](const Result<std::string>& answer) {
          const nanoseconds now = clock.Monotonic();
          const auto report = answer ? DecodeFields<HealthReport>(*answer) : std::nullopt;
          if (!report || now - began > kCallMax) {
            return;
          }
          const microseconds middle = wall + (clock.WallUnix() - wall) / 2;
          const MutexLock lock(state->mutex);
          Heard& heard = state->heard[node];
          heard = {.report = *report,
                   .ahead = middle - microseconds(report->wall),
                   .at = now,
                   .full_since = heard.report.full_disk ? heard.full_since : now};
        });
  }
}

std::string NodeHealth::Answer() const {
  return EncodeFields(Here());
}

bool NodeHealth::IsFresh(const Heard& heard) const {
  return deps_.clock.Monotonic() - heard.at < kHeardMax;
}

HealthReport NodeHealth::Here() const {
  std::vector<microseconds> ahead_of_others;
  const MutexLock lock(state_->mutex);
  for (const auto& [node, heard] : state_->heard) {
    if (IsFresh(heard)) {
      ahead_of_others.push_back(heard.ahead);
    }
  }
  return {.wall = deps_.clock.WallUnix().count(),
          .ahead = AheadOfMost(std::move(ahead_of_others)).count(),
          .slow_log = deps_.log.IsSlow(),
          .full_disk = full_disk_};
}

HealthReport NodeHealth::Of(NodeId node) const {
  const MutexLock lock(state_->mutex);
  const auto found = state_->heard.find(node);
  return found != state_->heard.end() && IsFresh(found->second) ? found->second.report
                                                                : HealthReport();
}

std::optional<nanoseconds> NodeHealth::FullHere() const {
  return full_disk_ ? std::optional(deps_.clock.Monotonic() - full_since_.load()) : std::nullopt;
}

std::optional<nanoseconds> NodeHealth::FullAt(NodeId node) const {
  const MutexLock lock(state_->mutex);
  const auto found = state_->heard.find(node);
  if (found == state_->heard.end() || !found->second.report.full_disk || !IsFresh(found->second)) {
    return std::nullopt;
  }
  return deps_.clock.Monotonic() - found->second.full_since;
}

bool NodeHealth::IsAnyOtherFull() const {
  const MutexLock lock(state_->mutex);
  return std::ranges::any_of(state_->heard, [this](const auto& one) {
    return one.second.report.full_disk && IsFresh(one.second);
  });
}

std::size_t NodeHealth::CountOthersWithFastLogs() const {
  const MutexLock lock(state_->mutex);
  return static_cast<std::size_t>(std::ranges::count_if(state_->heard, [this](const auto& one) {
    return !one.second.report.slow_log && IsFresh(one.second);
  }));
}

void NodeHealth::Register(RpcServer& rpc) {
  // At once: the time that it takes makes the clock uncertain.
  rpc.Handle({internal::kHealth}, Pool::kNone, [this](const Call&) { return Answer(); });
}

}  // namespace quorate::cluster
