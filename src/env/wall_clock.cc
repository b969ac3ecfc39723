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

// Records that were written while the clock was behind look older than they are. The clock was behind if it goes back,
// and later leaps past the time that it had shown before.
void NoteLeap(microseconds from, microseconds to, WallClock::Memory& memory) {
  const bool was_set_back = memory.peak > microseconds(0);
  if (to < from) {
    memory.slow_from = was_set_back ? std::min(memory.slow_from, to) : to;
    memory.peak = std::max(memory.peak, from);
  } else if (was_set_back && to >= memory.peak) {
    memory.false_from = memory.slow_from;
    memory.corrected = to;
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
  if (now >= state_.memory.peak) {
    state_.memory.peak = state_.memory.slow_from = microseconds(0);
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
  const Memory& memory = state_.memory;
  const bool too_soon = now - age < memory.corrected && !IsFarAhead(memory.corrected, now);
  return too_soon ? std::min(now - age, memory.false_from) : now - age;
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

WallClock::Memory WallClock::Remember() const {
  const MutexLock lock(mutex_);
  Read();
  return state_.memory;
}

}  // namespace quorate::env
