#include "env/wall_clock.h"

#include <fmt/format.h>

#include "base/time_span.h"

namespace quorate::env {
namespace {

using std::chrono::microseconds;
using std::chrono::nanoseconds;

std::string DescribeDifference(microseconds difference) {
  return DescribeTimeSpan(std::chrono::round<std::chrono::seconds>(std::chrono::abs(difference)));
}

}  // namespace

WallClock::WallClock(const Clock& clock) : clock_(clock) {
  Start();
}

void WallClock::Start() {
  const MutexLock lock(mutex_);
  const microseconds offset =
      clock_.WallUnix() - std::chrono::floor<microseconds>(clock_.Monotonic());
  state_ = {.offset = offset, .majority_offset = offset};
}

microseconds WallClock::Read() const {
  const nanoseconds monotonic = clock_.Monotonic();
  const microseconds now = clock_.WallUnix();
  const microseconds offset = now - std::chrono::floor<microseconds>(monotonic);
  if (std::chrono::abs(offset - state_.offset) > kAheadMax) {
    state_.error = {};
    state_.stepped_at = monotonic;
  }
  state_.offset = offset;
  return now;
}

microseconds WallClock::Now() const {
  const MutexLock lock(mutex_);
  return Read();
}

std::optional<std::string> WallClock::Warning() const {
  const microseconds ahead = FindDifference().value_or(microseconds(0));
  if (std::chrono::abs(ahead) <= kDifferenceMax) {
    return std::nullopt;
  }
  return fmt::format("its clock is {} {} other nodes", DescribeDifference(ahead),
                     ahead > microseconds(0) ? "ahead of" : "behind");
}

std::optional<microseconds> WallClock::FindDifference() const {
  const MutexLock lock(mutex_);
  return state_.ahead_of_most;
}

bool WallClock::HasPassed(microseconds stored, microseconds period) const {
  const microseconds now = Now();
  return now - stored >= period || IsFarAhead(stored, now);
}

void WallClock::NoteDifference(std::optional<microseconds> ahead) {
  const MutexLock lock(mutex_);
  state_.ahead_of_most = ahead;
}

void WallClock::NoteMajority(microseconds ahead) {
  constexpr std::chrono::seconds kComparisonAgeMax(30);
  const MutexLock lock(mutex_);
  Read();
  const microseconds offset = state_.offset - ahead;
  if (!state_.stepped_at || clock_.Monotonic() - *state_.stepped_at > kComparisonAgeMax ||
      std::chrono::abs(offset - state_.majority_offset) <= kAheadMax) {
    state_.majority_offset = offset;
    state_.error = std::chrono::abs(ahead) > kAheadMax ? ahead : microseconds(0);
    has_error_ = state_.error != microseconds(0);
  }
}

microseconds WallClock::FindError() const {
  const MutexLock lock(mutex_);
  Read();
  return state_.error;
}

microseconds WallClock::Corrected::WallUnix() const {
  if (!wall_.has_error_) {
    return wall_.clock_.WallUnix();
  }
  const MutexLock lock(wall_.mutex_);
  const microseconds now = wall_.Read();
  return now - wall_.state_.error;
}

}  // namespace quorate::env
