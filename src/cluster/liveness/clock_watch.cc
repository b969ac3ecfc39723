#include "cluster/liveness/clock_watch.h"

#include <algorithm>

#include "cluster/liveness/node_health.h"

namespace quorate::cluster {

using std::chrono::microseconds;

std::optional<microseconds> JudgeClock(const std::vector<microseconds>& ahead_of_others) {
  if (ahead_of_others.empty()) {
    return std::nullopt;
  }
  const auto is_far = [](microseconds ahead) {
    return std::chrono::abs(ahead) > std::chrono::minutes(15);
  };
  const microseconds ahead = AheadOfMost(ahead_of_others);
  const bool is_split =
      2 * std::ranges::count_if(ahead_of_others, is_far) > std::ssize(ahead_of_others);
  return is_split && !is_far(ahead) ? *std::ranges::find_if(ahead_of_others, is_far) : ahead;
}

void WarnOfClock(const env::WallClock& clock, std::vector<std::string>& warnings) {
  if (const std::optional<std::string> difference = clock.Warning()) {
    warnings.push_back("may have the wrong time: " + *difference);
  }
}

void ClockWatch::Poll(const std::vector<microseconds>& ahead_of_others) {
  env_.wall.NoteDifference(JudgeClock(ahead_of_others));
  if (ahead_of_others.size() >= 2) {  // Otherwise the last majority counts on.
    env_.wall.NoteMajority(AheadOfMost(ahead_of_others));
  }
  const std::optional<std::string> difference = env_.wall.Warning();
  if (difference && !reported_) {
    env_.logger.Warn("clock differs", {{"reason", *difference}});
  } else if (!difference && reported_) {
    env_.logger.Info("clock agrees again", {});
  }
  reported_ = difference.has_value();
}

}  // namespace quorate::cluster
