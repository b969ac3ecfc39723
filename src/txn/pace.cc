#include "txn/pace.h"

#include <algorithm>
#include <functional>

namespace quorate::txn {
namespace {

// The fixed timeouts allow for less than this, and a busy processor alone causes as much.
constexpr Pace::Duration kNoticeableDelay(200);
// A disk that takes longer counts as hung. A longer round trip extends nothing further.
constexpr Pace::Duration kFollowedDelayMax(5000);
// An election with divided votes, a second one, the leader's first entry, and the request itself.
constexpr int kRoundsPerWait = 8;
constexpr int kElectionTimeoutsPerWait = 4;
constexpr int kRoundTripsPerCall = 3;  // TCP, TLS and the request.

Pace::Duration IfNoticeable(Pace::Duration delay) {
  return delay < kNoticeableDelay ? Pace::Duration(0) : delay;
}

}  // namespace

void Pace::Follow(Duration own_sync, const std::vector<OtherNode>& others) {
  std::vector<Duration> rounds;
  Duration longest(0);
  for (const OtherNode& other : others) {
    if (!other.alive) {
      continue;
    }
    const Duration round_trip = std::min(other.round_trip, kFollowedDelayMax);
    longest = std::max(longest, round_trip);
    if (const Duration sync = std::max(own_sync, other.sync);
        other.may_vote && sync <= kFollowedDelayMax) {
      rounds.push_back(round_trip + 2 * sync);  // A write first waits for the sync under way.
    }
  }
  longest_round_trip_ = IfNoticeable(longest);
  const auto voters = std::ranges::count(others, true, &OtherNode::may_vote);
  if (voters == 0 && own_sync <= kFollowedDelayMax) {
    rounds.push_back(2 * own_sync);
  }
  if (rounds.empty()) {  // Longer waits would only delay the errors.
    round_ = recent_round_ = Duration(0);
    return;
  }
  // Every group can do without one node: a lost one, or else the slowest.
  std::ranges::sort(rounds, std::greater());
  const bool spares_slowest = std::ssize(rounds) == voters && rounds.size() > 1;
  round_ = IfNoticeable(rounds[spares_slowest ? 1 : 0]);
  // It halves in seven seconds, so that requests that have waited do not fail when the delay ends.
  recent_round_ = std::max(round_.load(), recent_round_.load() * 99 / 100);
}

Pace::Duration Pace::Extend(Duration timeout) const {
  return timeout + kRoundsPerWait * recent_round_.load() +
         kElectionTimeoutsPerWait * std::max(election_timeout_ - kElectionTimeout, Duration(0));
}

Pace::Duration Pace::ExtendCall(Duration timeout) const {
  return Extend(timeout) + kRoundTripsPerCall * longest_round_trip_.load();
}

}  // namespace quorate::txn
