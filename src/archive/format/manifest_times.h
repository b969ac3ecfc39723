// When the files below server/ were written, also if a clock was wrong. docs/formats/archive.md#wrong-clocks.
//
// Their order is that of their entries, so a time that goes back shows a wrong clock. Only the names are used.
// Times are in microseconds since 1970.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "env/wall_clock.h"

namespace quorate::archive {

struct ManifestFileName;

// A clock that is wrong by less is taken at its word.
inline constexpr std::int64_t kClockSlack =
    std::chrono::microseconds(env::WallClock::kAheadMax).count();
// An error of this size may escape all witnesses, because a position waits for its manifest.
inline constexpr std::int64_t kClockErrorUnseenMax = 3 * kClockSlack;
// A running server writes a manifest at least so often.
inline constexpr std::chrono::hours kHeartbeat(1);
// A longer gap between two manifests is a leap: a stop, a pause of the machine, or a step of the clock.
inline constexpr std::int64_t kRunningGapMax =
    std::chrono::microseconds(kHeartbeat).count() + kClockSlack;

// When something happened.
struct TimeSpan {
  std::int64_t earliest = 0;
  std::int64_t latest = 0;

  friend bool operator==(const TimeSpan&, const TimeSpan&) = default;
};
TimeSpan Hull(const TimeSpan& one, const std::optional<TimeSpan>& other);

// During `lasted`, a wrong clock wrote manifests with the times of `shown`.
struct ClockFault {
  TimeSpan lasted{};
  TimeSpan shown{};

  // When that clock showed `time`. Nothing: it did not.
  std::optional<TimeSpan> Place(std::int64_t time) const;
};

// For advice: a moment just beside the span of one change would fail for the next change of the same fault.
TimeSpan WidenToFaults(TimeSpan span, const std::vector<ClockFault>& faults);

struct ManifestTimes {
  std::vector<TimeSpan> files{};  // One for each name. A single time, unless the clock was wrong.
  std::vector<ClockFault> faults{};
  // The times of the files are only a guess for the moments within these.
  std::vector<TimeSpan> doubts{};

  std::optional<TimeSpan> FindDoubt(std::int64_t moment) const;
};

// `names` are ordered by IsOrderedBefore(). No file is later than `now`, which may be kLatest.
ManifestTimes DateManifests(const std::vector<ManifestFileName>& names, std::int64_t now);

// Keeps sums and differences of stored times from overflowing.
std::int64_t ClampTime(std::int64_t unix_micros);
std::int64_t MicrosOfSeconds(std::int64_t unix_seconds);

}  // namespace quorate::archive
