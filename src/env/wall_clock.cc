#include "env/wall_clock.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/time_span.h"

namespace quorate::env {
namespace {

using std::chrono::microseconds;
using std::chrono::nanoseconds;

std::string DescribeDifference(microseconds difference) {
  return DescribeTimeSpan(std::chrono::round<std::chrono::seconds>(std::chrono::abs(difference)));
}

// The clock was behind if it goes back, and leaps over most of that step before it has caught up by itself.
void NoteLeap(microseconds from, microseconds to, WallClock::Memory& memory) {
  WallClock::Span& step = memory.set_back;
  if (to < from) {
    step = {.first = to, .last = from};
  } else if (from < step.last && 2 * (to - from) >= step.last - step.first) {
    // After a crash, the last reading is some minutes older than the last record.
    const WallClock::Span shown{.first = step.first, .last = from + WallClock::kJumpMax};
    // A clock without a battery shows the same times after each start.
    WallClock::Span& behind = memory.behind;
    const bool repeats = behind.Contains(shown.first) || shown.Contains(behind.first);
    behind = repeats ? WallClock::Span{.first = std::min(behind.first, shown.first),
                                       .last = std::max(behind.last, shown.last)}
                     : shown;
    step = {};
  }
}

}  // namespace

WallClock::WallClock(const Clock& clock) : clock_(clock) {
  Start(std::nullopt, /*has_other_nodes=*/false);
}

void WallClock::Start(const std::optional<Memory>& stored, bool has_other_nodes) {
  const MutexLock lock(mutex_);
  const nanoseconds monotonic = clock_.Monotonic();
  const microseconds now = clock_.WallUnix();
  const microseconds offset = now - std::chrono::floor<microseconds>(monotonic);
  state_ = {.trusted_offset = offset,
            .offset = offset,
            .started_at = monotonic,
            .awaits_others = has_other_nodes,
            .majority_offset = offset,
            .memory = stored.value_or(Memory())};
  if (stored && now - stored->last > kStopMax) {
    state_.long_stop = now - stored->last;
  }
  if (stored && std::chrono::abs(now - stored->last) > kJumpMax) {
    NoteLeap(stored->last, now, state_.memory);
  }
}

microseconds WallClock::Read() const {
  const nanoseconds monotonic = clock_.Monotonic();
  const microseconds now = clock_.WallUnix();
  const microseconds offset = now - std::chrono::floor<microseconds>(monotonic);
  const microseconds step = offset - state_.offset;
  const bool leaps = std::chrono::abs(step) > kJumpMax;
  const bool has_jumped = std::chrono::abs(offset - state_.trusted_offset) > kJumpMax;
  // A clock that returns from the future has not been behind.
  if (leaps && (has_jumped || step > microseconds(0))) {
    NoteLeap(now - step, now, state_.memory);
  }
  if (!has_jumped) {
    state_.jumped_at.reset();
  } else if (leaps || !state_.jumped_at) {
    state_.jumped_at = monotonic;
  } else if (monotonic - *state_.jumped_at >= kDoubtFor) {
    state_.jumped_at.reset();
    state_.trusted_offset = offset;
  }
  if (std::chrono::abs(step) > kAheadMax) {
    state_.error = {};
    state_.stepped_at = monotonic;
  }
  state_.offset = offset;
  state_.memory.last = now;
  return now;
}

std::optional<std::string> WallClock::FindWarning() const {
  const microseconds ahead = state_.ahead_of_most.value_or(microseconds(0));
  if (std::chrono::abs(ahead) > kDifferenceMax) {
    return fmt::format("its clock is {} {} other nodes", DescribeDifference(ahead),
                       ahead > microseconds(0) ? "ahead of" : "behind");
  }
  if (state_.jumped_at) {
    const microseconds jump = state_.offset - state_.trusted_offset;
    return fmt::format("its clock has jumped {} {}", DescribeDifference(jump),
                       jump > microseconds(0) ? "ahead" : "back");
  }
  if (state_.long_stop && !AwaitsOthers() && clock_.Monotonic() - state_.started_at < kDoubtFor) {
    return fmt::format("by its clock it was stopped for {}", DescribeDifference(*state_.long_stop));
  }
  return std::nullopt;
}

bool WallClock::AwaitsOthers() const {
  return state_.awaits_others && clock_.Monotonic() - state_.started_at < kCompareWithin;
}

std::optional<std::string> WallClock::FindDoubt() const {
  if (AwaitsOthers()) {
    return "its clock has not been compared with other nodes yet";
  }
  return FindWarning();
}

microseconds WallClock::Now() const {
  const MutexLock lock(mutex_);
  return Read();
}

Result<microseconds> WallClock::Cutoff(microseconds age) const {
  const MutexLock lock(mutex_);
  const microseconds now = Read();
  if (const std::optional<std::string> doubt = FindDoubt()) {
    return Error(Code::kUnavailable, "this node removes nothing by age, because " + *doubt);
  }
  return now - age;
}

std::optional<std::string> WallClock::Doubt() const {
  const MutexLock lock(mutex_);
  Read();
  return FindDoubt();
}

std::optional<std::string> WallClock::Warning() const {
  const MutexLock lock(mutex_);
  Read();
  return FindWarning();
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
  if (ahead) {
    state_.awaits_others = false;
  }
  if (ahead && std::chrono::abs(*ahead) <= kDifferenceMax) {
    state_.long_stop.reset();
  }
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

WallClock::Memory WallClock::Remember() const {
  const MutexLock lock(mutex_);
  Read();
  return state_.memory;
}

}  // namespace quorate::env
