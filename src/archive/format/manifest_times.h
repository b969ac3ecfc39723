// Determines when the manifests (the files below server/) were written, even if a clock was wrong.
// See docs/formats/archive.md#wrong-clocks.
//
// Manifests are ordered by their log entries, so a time that goes back reveals a wrong clock. The
// code uses only the file names. Times are in microseconds since 1970.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "env/wall_clock.h"

namespace quorate::archive {

struct ManifestFileName;

// Clock errors below this size are ignored.
inline constexpr std::int64_t kClockSlack =
    std::chrono::microseconds(env::WallClock::kAheadMax).count();
// A clock error up to this size may go undetected, because a position reaches the manifest with a
// delay.
inline constexpr std::int64_t kClockErrorUnseenMax = 3 * kClockSlack;
// A running server writes a manifest at least once in this interval.
inline constexpr std::chrono::hours kHeartbeat(1);
// A longer gap between two manifests is a leap: a stop, a pause of the machine, or a step of the clock.
inline constexpr std::int64_t kRunningGapMax =
    std::chrono::microseconds(kHeartbeat).count() + kClockSlack;

// The interval within which an event happened.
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

  // Returns the true time at which the wrong clock showed `time`, or nullopt if it never did.
  std::optional<TimeSpan> Place(std::int64_t time) const;
};

// Extends `span` over the faults that it overlaps. Error messages use the result to suggest a
// moment, because a moment just outside the span of one change would fail on the next change of the
// same fault.
TimeSpan WidenToFaults(TimeSpan span, const std::vector<ClockFault>& faults);

struct ManifestTimes {
  // The time of writing for each name. A span is a single time unless the clock was wrong.
  std::vector<TimeSpan> files{};
  std::vector<ClockFault> faults{};
  // The times in `files` are only a guess for the moments within these spans.
  std::vector<TimeSpan> doubts{};

  std::optional<TimeSpan> FindDoubt(std::int64_t moment) const;
};

// `names` are ordered by IsOrderedBefore(). No file is later than `now`, which may be kLatest.
ManifestTimes DateManifests(const std::vector<ManifestFileName>& names, std::int64_t now);

// Keeps sums and differences of stored times from overflowing.
std::int64_t ClampTime(std::int64_t unix_micros);
std::int64_t MicrosOfSeconds(std::int64_t unix_seconds);

}  // namespace quorate::archive
