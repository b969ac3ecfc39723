#include "archive/format/manifest_times.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "archive/format/server_records.h"

namespace quorate::archive {
namespace {

constexpr std::int64_t kHeartbeatMicros = std::chrono::microseconds(kHeartbeat).count();
constexpr std::int64_t kWrongAfterStartMax = 12 * kHeartbeatMicros;

// Sorts the files of one timeline into those with right and with wrong times.
class TimelineDater {
 public:
  // `former` is the last right time of the timelines before it; 0: there is none.
  TimelineDater(std::vector<std::int64_t> shown, std::int64_t former, std::int64_t now)
      : shown_(std::move(shown)), former_(former), now_(now) {}

  // Returns the last right time.
  std::int64_t AddTo(ManifestTimes& times) {
    FindRight();
    std::size_t next = 0;
    std::optional<std::int64_t> before;
    // The next right time may be a little ahead itself, so any later one is a bound too.
    std::vector<std::int64_t> bounds(right_.size() + 1, kLatest);
    for (std::size_t i = right_.size(); i-- > 0;) {
      bounds[i] = std::min(bounds[i + 1], shown_[right_[i]]);
    }
    for (std::size_t i = 0; i < right_.size(); ++i) {
      const std::size_t right = right_[i];
      AddWrong(next, right, before, bounds[i], times);
      times.files.push_back({.earliest = shown_[right], .latest = shown_[right]});
      before = shown_[right];
      next = right + 1;
    }
    AddWrong(next, shown_.size(), before, now_, times);
    return before.value_or(former_);
  }

 private:
  // Files from one whose time goes back, up to the first that has reached the former time again.
  struct Dip {
    std::size_t end = 0;
    std::int64_t running = 0;
    std::int64_t leap = 0;  // From its last file to `end`.
  };

  bool IsFuture(std::size_t i) const { return shown_[i] > now_ + kClockSlack; }

  // A longer gap is a stop or a step of the clock.
  static std::int64_t RunningTime(std::int64_t from, std::int64_t to) {
    return to > from && to - from <= kHeartbeatMicros + kClockSlack ? to - from : 0;
  }

  void FindRight() {
    std::size_t i = 0;
    // A server that starts from a snapshot may start with the clock of the snapshot.
    if (shown_.front() + 2 * kHeartbeatMicros < former_) {
      const Dip dip = FindDip(0, former_);
      i = EndsWithCorrection(dip, former_, former_ - shown_.front()) ? dip.end : 0;
    }
    while (i < shown_.size()) {
      if (IsFuture(i)) {
        ++i;
      } else if (right_.empty() || shown_[i] + kClockSlack >= shown_[right_.back()]) {
        right_.push_back(i++);
      } else {
        i = ResolveDescent(i);
      }
    }
  }

  Dip FindDip(std::size_t begin, std::int64_t top) const {
    Dip dip{.end = begin + 1};
    std::int64_t last = shown_[begin];
    for (; dip.end < shown_.size(); ++dip.end) {
      if (IsFuture(dip.end)) {
        continue;
      }
      if (shown_[dip.end] + kClockSlack >= top) {
        dip.leap = shown_[dip.end] - last;
        break;
      }
      dip.running += RunningTime(std::exchange(last, shown_[dip.end]), shown_[dip.end]);
    }
    return dip;
  }

  // A leap that falls short of the former time may still be a correction, if that time was wrong too.
  std::size_t FindLeapAfter(std::size_t at) const {
    std::size_t end = at + 1;
    while (end < shown_.size() && shown_[end] - shown_[end - 1] <= 2 * kHeartbeatMicros) {
      ++end;
    }
    return end;
  }

  // Whether the clock has leapt forward by as much as it had gone back. A heartbeat is no leap.
  bool EndsWithCorrection(const Dip& dip, std::int64_t top, std::int64_t descent) const {
    if (dip.end == shown_.size()) {
      return false;
    }
    const std::int64_t unexplained = shown_[dip.end] - top - dip.running;
    const bool is_heartbeat =
        dip.leap >= kHeartbeatMicros && dip.leap <= kHeartbeatMicros + kClockSlack;
    return unexplained >= -kClockSlack &&
           (dip.leap > 2 * kHeartbeatMicros ||
            (!is_heartbeat && unexplained <= std::max(kClockSlack, descent / 4)));
  }

  // Either the files before `at` were ahead, or those from it on are behind. The wrong ones must fit between their
  // neighbours, and the choice that leaves less time unexplained wins. Returns the next file to look at.
  std::size_t ResolveDescent(std::size_t at) {
    const std::int64_t top = shown_[right_.back()];
    std::size_t kept = right_.size() - 1;
    std::int64_t running = 0;
    for (; kept > 0 && shown_[right_[kept - 1]] > shown_[at]; --kept) {
      running += RunningTime(shown_[right_[kept - 1]], shown_[right_[kept]]);
    }
    const std::int64_t unexplained =
        kept == 0 ? 0 : shown_[at] - shown_[right_[kept - 1]] - running;
    const bool ahead_fits = kept > 0 && unexplained >= -kClockSlack;
    const Dip dip = FindDip(at, top);
    const std::int64_t descent = top - shown_[at];
    bool is_behind = !ahead_fits && descent > 2 * kHeartbeatMicros;
    if (dip.end < shown_.size()) {
      const std::int64_t otherwise = shown_[dip.end] - top - dip.running;
      // After a start with a clock that is ahead, the next stop looks like a leap. The wrong guess would restore old data,
      // so that leap must match the descent.
      const bool is_start =
          (ahead_fits || kept == 0) && top - shown_[right_[kept]] <= kWrongAfterStartMax;
      is_behind = EndsWithCorrection(dip, top, descent) &&
                  (!ahead_fits || otherwise + kClockSlack < unexplained) &&
                  (!is_start || otherwise <= std::max(kClockSlack, descent / 4));
    }
    if (is_behind) {
      return dip.end == shown_.size() ? FindLeapAfter(at) : dip.end;
    }
    right_.resize(kept);
    right_.push_back(at);
    return at + 1;
  }

  // The files from `begin` to `end` were written between two right times. A clock may have been set again meanwhile.
  void AddWrong(std::size_t begin, std::size_t end, std::optional<std::int64_t> before,
                std::int64_t after, ManifestTimes& times) const {
    const bool is_open = !before && (former_ == 0 || former_ > after);
    const std::int64_t from = std::min(is_open ? 0 : before.value_or(former_), after);
    while (begin < end) {
      ClockFault fault{.lasted = {.earliest = from, .latest = after},
                       .shown = {.earliest = shown_[begin], .latest = shown_[begin]}};
      const std::int64_t gap_max = (is_open ? kHeartbeatMicros : after - from) + kClockSlack;
      std::size_t stop = begin + 1;
      for (; stop < end && shown_[stop] >= fault.shown.latest &&
             shown_[stop] - fault.shown.latest <= gap_max;
           ++stop) {
        fault.shown.latest = shown_[stop];
      }
      for (; begin < stop; ++begin) {
        times.files.push_back(fault.Place(shown_[begin]).value_or(fault.lasted));
      }
      // Otherwise the clock could have shown any time, and no change would have a certain one.
      if (is_open) {
        fault.lasted.earliest =
            after - (fault.shown.latest - fault.shown.earliest) - kHeartbeatMicros;
      }
      times.faults.push_back(fault);
    }
  }

  const std::vector<std::int64_t> shown_;
  const std::int64_t former_;
  const std::int64_t now_;
  std::vector<std::size_t> right_;  // Ascending.
};

}  // namespace

std::int64_t ClampTime(std::int64_t unix_micros) {
  return std::clamp<std::int64_t>(unix_micros, 0, kLatest / 8);
}

std::int64_t MicrosOfSeconds(std::int64_t unix_seconds) {
  return std::clamp<std::int64_t>(unix_seconds, 0, ClampTime(kLatest) / 1'000'000) * 1'000'000;
}

std::optional<TimeSpan> ClockFault::Place(std::int64_t time) const {
  // A server that runs writes manifests, so its clock has shown no time that is far from theirs.
  if (time < shown.earliest - 2 * kHeartbeatMicros || time > shown.latest + 2 * kHeartbeatMicros) {
    return std::nullopt;
  }
  const std::int64_t length = lasted.latest - lasted.earliest;
  const std::int64_t spare = length - (shown.latest - shown.earliest);
  if (spare < -kClockSlack) {  // The fault began earlier than the names show.
    const bool is_shown = time >= shown.earliest - length && time <= shown.latest + length;
    return is_shown ? std::optional(lasted) : std::nullopt;
  }
  const std::int64_t first = lasted.earliest + (time - shown.earliest);
  const TimeSpan span{.earliest = std::max(lasted.earliest, std::min(first, first + spare)),
                      .latest = std::min(lasted.latest, std::max(first, first + spare))};
  return span.earliest <= span.latest ? std::optional(span) : std::nullopt;
}

ManifestTimes DateManifests(const std::vector<ServerFileName>& names, std::int64_t now) {
  ManifestTimes times;
  std::int64_t former = 0;
  for (auto name = names.begin(); name != names.end();) {
    std::vector<std::int64_t> shown;
    for (const std::uint32_t timeline = name->timeline;
         name != names.end() && name->timeline == timeline; ++name) {
      shown.push_back(ClampTime(name->unix_micros));
    }
    former = TimelineDater(std::move(shown), former, ClampTime(now)).AddTo(times);
  }
  return times;
}

}  // namespace quorate::archive
