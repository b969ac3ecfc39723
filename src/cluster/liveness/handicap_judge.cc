#include "cluster/liveness/handicap_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

namespace quorate::cluster {
namespace {

using Measured = std::optional<std::chrono::microseconds>;

// When a time of this node counts as much worse than that of most nodes.
struct HandicapRule {
  Measured (*measure)(const HealthReport&);
  int factor;
  std::chrono::milliseconds excess;
  int rounds;  // Longer than a change on all nodes needs to show in all reports.
  // Beyond this excess a hand-over itself takes seconds, so the rounds after the first count twice.
  std::optional<std::chrono::milliseconds> urgent{};
};

Measured LogSyncTimeOf(const HealthReport& report) {
  return report.log_sync_time.count() > 0 ? Measured(report.log_sync_time) : std::nullopt;
}

Measured SyncTimeOf(const HealthReport& report) {
  return report.sync_time.count() > 0 ? Measured(report.sync_time) : std::nullopt;
}

Measured RoundTripToMajority(const HealthReport& report) {
  std::vector<std::chrono::microseconds> times;
  for (const LinkDescription& link : report.links) {
    if (link.round_trip && !link.to_read_replica) {
      times.push_back(*link.round_trip);
    }
  }
  std::ranges::sort(times);
  return times.empty() ? std::nullopt : Measured(times[(times.size() - 1) / 2]);
}

constexpr HandicapRule kSlowRule{SyncTimeOf, 4, std::chrono::milliseconds(20), 4};
// The log on a fast SSD can become a hundred times slower, and still pass the rule above.
constexpr HandicapRule kSlowLogRule{LogSyncTimeOf, 8, std::chrono::milliseconds(5), 4};
constexpr HandicapRule kFarRule{RoundTripToMajority, 3, std::chrono::milliseconds(30), 5,
                                std::chrono::milliseconds(800)};
constexpr int kRecoveryRounds = 30;
// With such syncs, one of more than a second is no surprise.
constexpr std::chrono::milliseconds kNearlySlow(500);
constexpr int kAllSlowRounds = 4;  // The nodes do not recover in the same second.

// Counts in `since` the rounds for which the rule has held. Once they are enough, returns both times as text.
std::optional<std::string> ApplyRule(const HandicapRule& rule, const HealthReport& here,
                                     const std::vector<HealthReport>& others, int& since) {
  const std::chrono::microseconds own = rule.measure(here).value_or(std::chrono::microseconds(0));
  std::vector<std::chrono::microseconds> times = {own};
  for (const HealthReport& other : others) {
    if (const Measured time = rule.measure(other)) {
      times.push_back(*time);
    }
  }
  std::ranges::sort(times);
  const std::chrono::microseconds usual = times[(times.size() - 1) / 2];
  // Hysteresis: a handicap ends only at half the threshold, so that a node near the threshold does not flap.
  const int scale = since == rule.rounds ? 2 : 1;
  // With two nodes, every commit needs both.
  const bool holds = times.size() > 2 && scale * own > rule.factor * usual + rule.excess;
  const int step = since > 0 && rule.urgent && own - usual > *rule.urgent ? 2 : 1;
  since = holds ? std::min(since + step, rule.rounds) : 0;
  if (since < rule.rounds) {
    return std::nullopt;
  }
  using Millis = std::chrono::duration<double, std::milli>;
  return fmt::format("{:.0f} ms, against {:.1f} ms on most nodes", Millis(own).count(),
                     Millis(usual).count());
}

// One node alone cannot tell which end of its link is at fault.
bool FlapsForMost(NodeId self, const std::vector<HealthReport>& others) {
  const auto witnesses = std::ranges::count_if(others, [self](const HealthReport& other) {
    const auto link = std::ranges::find(other.links, self, &LinkDescription::node);
    return link != other.links.end() && link->flapping;
  });
  return witnesses > 1 && 2 * witnesses > std::ssize(others);
}

}  // namespace

void HandicapJudge::Judge(NodeId self, const HealthReport& here,
                          const std::vector<HealthReport>& others) {
  handicaps_.clear();
  const auto of_log = ApplyRule(kSlowLogRule, here, others, slow_log_since_);
  if (const auto times = ApplyRule(kSlowRule, here, others, slow_since_)) {
    handicaps_.push_back({Handicap::kSlow, "its syncs take " + *times});
  } else if (of_log) {
    handicaps_.push_back({Handicap::kSlow, "its syncs take " + *of_log});
  }
  if (const auto times = ApplyRule(kFarRule, here, others, far_since_)) {
    handicaps_.push_back({Handicap::kFar, "its round trip to a majority takes " + *times});
  }
  if (FlapsForMost(self, others)) {
    handicaps_.push_back({Handicap::kFlapping, "the other nodes keep losing contact with it"});
  }
  if (!handicaps_.empty()) {
    recovers_for_ = kRecoveryRounds;
  } else if (recovers_for_ > 0) {
    --recovers_for_;
    handicaps_.push_back({Handicap::kRecovering, "it was slow, far or flapping a moment ago"});
  }
  const bool none_fast = std::ranges::all_of(others, [](const HealthReport& other) {
    return other.slow_log || other.sync_time >= kNearlySlow;
  });
  const int lasts = others.empty() ? 1 : kAllSlowRounds;
  all_slow_for_ = none_fast ? lasts : std::max(0, all_slow_for_ - 1);
}

}  // namespace quorate::cluster
