#include "cluster/clock/clock_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <tuple>

#include "base/time_span.h"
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

void CheckClock(const env::WallClock& clock, Conditions& conditions) {
  if (const std::optional<std::string> difference = clock.Warning()) {
    // `clock_doubted`: A node may have the wrong time.
    conditions.push_back({"clock_doubted", Severity::kWarning,
                          "may have the wrong time: " + *difference,
                          "Check the clock of its machine."});
  }
}

void ClockWatch::Poll(const std::string& data, const std::vector<microseconds>& ahead_of_others) {
  env_.wall.NoteDifference(JudgeClock(ahead_of_others));
  if (ahead_of_others.size() >= 2) {  // Otherwise the last majority counts on.
    env_.wall.NoteMajority(AheadOfMost(ahead_of_others));
  }
  const std::string path = data + "/clock";
  if (!started_) {
    started_ = env_.clock.Monotonic();
    CompareWithStored(path);
  }
  if (!ahead_of_others.empty() || env_.clock.Monotonic() - *started_ > std::chrono::days(1)) {
    gap_.reset();
  }
  Report(gap_ ? gap_ : env_.wall.Warning());
  if (std::chrono::abs(env_.wall.Now() - stored_) >= std::chrono::minutes(10)) {
    Store(path);
  }
}

// A file that is missing or cut gives no reason for a warning.
void ClockWatch::CompareWithStored(const std::string& path) {
  const Result<std::string> text = env_.files.ReadFile(path);
  if (!text || !text->ends_with('\n')) {
    return;
  }
  std::int64_t micros = 0;
  const auto [rest, error] = std::from_chars(text->data(), text->data() + text->size(), micros);
  if (error != std::errc() || micros <= 0) {
    return;
  }
  stored_ = microseconds(micros);
  rest_of_file_ = rest;
  const auto ahead = std::chrono::floor<std::chrono::seconds>(env_.wall.Now() - stored_);
  if (ahead > std::chrono::days(30) || ahead < -std::chrono::minutes(15)) {
    gap_ = fmt::format("its clock is {} {} its last reading before this start",
                       DescribeTimeSpan(std::chrono::abs(ahead)),
                       ahead.count() > 0 ? "ahead of" : "behind");
  }
}

// Not synced, and errors are ignored, because a lost reading costs only a warning.
void ClockWatch::Store(const std::string& path) {
  stored_ = env_.wall.Now();
  std::ignore = env_.files.WriteFile(path, fmt::format("{}{}", stored_.count(), rest_of_file_));
}

void ClockWatch::Report(const std::optional<std::string>& doubt) {
  if (doubt && !reported_) {
    env_.logger.Warn("clock in doubt", {{"reason", *doubt}});
  } else if (!doubt && reported_) {
    env_.logger.Info("clock trusted again", {});
  }
  reported_ = doubt.has_value();
  env_.metrics.GetGauge("quorate_clock_doubted", "1 while this node's clock may be wrong.", {})
      .Set(doubt ? 1 : 0);
}

}  // namespace quorate::cluster
