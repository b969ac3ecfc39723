#include "archive/format/manifest_times.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <numeric>
#include <span>

#include "archive/format/server_records.h"

namespace quorate::archive {
namespace {

constexpr std::int64_t kHeartbeatMicros = std::chrono::microseconds(kHeartbeat).count();
// A leap that is further from a descent belongs to another event.
constexpr std::int64_t kErrorLastsMax = std::chrono::microseconds(std::chrono::days(30)).count();
// A leap matches a descent if they differ by less than this part of it. A stop rarely does that by chance.
constexpr std::int64_t kMatchRatio = 30;
constexpr std::int64_t kBetweenReadings = 1'000'000;

// The time goes back from `top` to that of the file `at`.
struct Descent {
  std::size_t at = 0;
  std::int64_t top = 0;
  std::int64_t size = 0;

  std::int64_t bottom() const { return top - size; }
  bool FitsInto(std::int64_t room) const { return room + kClockSlack >= size; }
  bool Matches(std::int64_t mismatch) const {
    return mismatch <= size / kMatchRatio - kBetweenReadings;
  }
};

// A descent has two explanations: the files before it were ahead, or those after it are behind. Each needs a leap on its
// side, in which the error began or ended.
struct Explanation {
  std::size_t edge = 0;  // The far end of the files whose times overlap those of the other side.
  bool fits = false;     // The leaps up to `edge` have room for the error.
  std::size_t leap = 0;  // The nearest leap that has that room alone. It may lie beyond `edge`.
  std::int64_t mismatch = kLatest;  // Between that leap and the descent. kLatest: there is none.

  // A matching leap beyond `edge` may belong to another error: time zones give many the same size.
  bool Beats(const Explanation& other, const Descent& descent) const {
    return (fits || !other.fits) && descent.Matches(mismatch) &&
           mismatch + kBetweenReadings <= other.mismatch / kMatchRatio;
  }
};

// Sorts the files of one timeline into those with right and with wrong times.
class TimelineDater {
 public:
  // `former` is the last right time of the timelines before it; 0: there is none.
  TimelineDater(std::span<const ManifestFileName> names, std::int64_t former, std::int64_t now,
                ManifestTimes& times)
      : names_(names), former_(former), now_(now), times_(times), least_from_(names.size()) {
    shown_.reserve(names.size());
    for (const ManifestFileName& name : names) {
      shown_.push_back(ClampTime(name.unix_micros));
    }
    std::partial_sum(shown_.rbegin(), shown_.rend(), least_from_.rbegin(), std::ranges::min);
  }

  // `successor` is the first time of the next timeline, or kLatest. Returns the last right time.
  std::int64_t Run(std::int64_t successor) {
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
      AddWrong(next, right, before, bounds[i]);
      times_.files.push_back({.earliest = shown_[right], .latest = shown_[right]});
      before = shown_[right];
      next = right + 1;
    }
    AddWrong(next, shown_.size(), before,
             successor > before.value_or(former_) ? std::min(successor, now_) : now_);
    return before.value_or(former_);
  }

 private:
  bool IsFuture(std::size_t i) const { return shown_[i] > now_ + kClockSlack; }
  // The reader's clock follows the last file.
  std::int64_t TimeOf(std::size_t i) const { return i < shown_.size() ? shown_[i] : now_; }
  std::int64_t TimeBeforeRight(std::size_t k) const {
    return k > 0 ? shown_[right_[k - 1]] : former_;
  }
  Descent DescentTo(std::size_t at) const {
    const std::int64_t top = TimeBeforeRight(right_.size());
    return {.at = at, .top = top, .size = top - shown_[at]};
  }

  void FindRight() {
    for (std::size_t i = SkipClockOfSnapshot(); i < shown_.size();) {
      const Descent descent = DescentTo(i);
      // A clock that has run into the future without a leap was wrong earlier, which its descent will show.
      if (IsFuture(i) && (right_.empty() || -descent.size > kRunningGapMax)) {
        ++i;
      } else if (right_.empty() || descent.size <= kClockSlack) {
        right_.push_back(i++);
      } else {
        i = Resolve(descent);
      }
    }
    std::erase_if(right_, [this](std::size_t i) { return IsFuture(i); });
  }

  // A server that starts from a snapshot may start with the clock of the snapshot. Timelines overlap a little anyway.
  std::size_t SkipClockOfSnapshot() {
    const Descent descent = DescentTo(0);
    const Explanation behind =
        descent.size > 2 * kHeartbeatMicros ? ExplainAsBehind(descent) : Explanation();
    if (behind.fits && !descent.Matches(behind.mismatch)) {
      AddDoubt(descent, descent.bottom(), TimeOf(behind.edge));
    }
    return behind.fits && behind.edge < shown_.size() ? behind.edge : 0;
  }

  // Returns whether the whole error can lie in a gap before the file `i`. A file with all keys follows each start, and each step that
  // the writer notices. An old archive has no files for such steps.
  bool MayHideError(std::size_t i, std::int64_t gap, const Descent& descent) const {
    const bool is_heartbeat = gap >= kHeartbeatMicros && RepeatsEntry(i);
    const bool may_follow_step =
        names_[i].all || !names_[descent.at].all || descent.Matches(gap - descent.size);
    return descent.FitsInto(gap) && (gap > kRunningGapMax || (may_follow_step && !is_heartbeat));
  }
  bool RepeatsEntry(std::size_t i) const { return i > 0 && names_[i].lsn == names_[i - 1].lsn; }

  // Files of one entry are ordered by their times, which makes a leap between them look shorter than it was.
  std::int64_t RoomBefore(std::size_t i, std::int64_t gap) const {
    return gap <= kRunningGapMax ? 0 : RepeatsEntry(i) ? 2 * gap : gap;
  }

  // Its positions are those in `right_` of the first wrong file.
  Explanation ExplainAsAhead(const Descent& descent) const {
    Explanation ahead{.leap = std::min(settled_, right_.size() - 1)};
    std::int64_t room = 0;
    for (std::size_t k = right_.size(); k-- > 0;) {
      const bool overlaps = shown_[right_[k]] > descent.bottom();
      if (!overlaps && (ahead.fits || k <= settled_ || descent.size <= kRunningGapMax)) {
        break;
      }
      const std::int64_t gap = TimeBeforeRight(k) == 0 ? 0 : shown_[right_[k]] - TimeBeforeRight(k);
      const bool hides = MayHideError(right_[k], gap, descent);
      if (overlaps) {
        room = ClampTime(room + RoomBefore(right_[k], gap));
        ahead.edge = k;
        ahead.fits = hides || descent.FitsInto(room);
      }
      if (hides) {
        ahead.leap = k;
        ahead.mismatch = std::abs(gap - descent.size);
        break;
      }
    }
    // Drift or any gap can bring a small error, so the search for its beginning is useless.
    const bool is_near = ahead.fits || descent.size <= kRunningGapMax;
    ahead.leap = is_near ? ahead.edge : std::min(ahead.leap, ahead.edge);
    return ahead;
  }

  // Its positions are those of the first right file. The error may also have lasted until the archive ended.
  Explanation ExplainAsBehind(const Descent& descent) const {
    Explanation behind;
    std::int64_t room = 0;
    std::int64_t last = descent.bottom();
    for (std::size_t i = descent.at + 1; i <= shown_.size(); ++i) {
      const bool ends = i == shown_.size();
      if (!ends && IsFuture(i)) {
        continue;
      }
      const bool overlaps = last + kClockSlack < descent.top;
      const std::int64_t gap = TimeOf(i) - last;
      if (!overlaps && (behind.fits || gap < -kClockSlack || descent.size <= kRunningGapMax ||
                        last - descent.bottom() > kErrorLastsMax)) {
        break;
      }
      last = TimeOf(i);
      const bool has_passed = last + kClockSlack >= descent.top;
      const bool hides = !ends && has_passed && MayHideError(i, gap, descent);
      if (overlaps) {
        room =
            std::min(room + (ends || gap < -kClockSlack ? gap : RoomBefore(i, gap)), kLatest / 2);
        behind.edge = behind.leap = i;
        behind.fits = has_passed && (hides || descent.FitsInto(room));
      }
      if (hides) {
        behind.leap = i;
        behind.mismatch = std::abs(gap - descent.size);
        break;
      }
    }
    return behind;
  }

  // Returns whether the time goes back again after the leap at `edge`, and then passes `top` for good without a correction. That leap
  // was then the same error again.
  bool IsRepeated(const Descent& descent, const Explanation& ahead, std::size_t edge) const {
    const auto passed = static_cast<std::size_t>(
        std::ranges::lower_bound(least_from_, descent.top - kClockSlack) - least_from_.begin());
    const std::int64_t gap = TimeOf(passed) - shown_[passed - 1];
    const bool may_correct = descent.Matches(ahead.mismatch)
                                 ? descent.Matches(std::abs(gap - descent.size))
                                 : gap >= descent.size / 2;
    return ahead.fits && passed > edge && !may_correct;
  }

  // A clock that was ahead may be set too far back first. Returns the file after its correction.
  std::optional<std::size_t> FindSecondCorrection(const Descent& descent, std::size_t edge) const {
    for (std::size_t i = descent.at + 1; i < edge; ++i) {
      if (shown_[i] - shown_[i - 1] > kRunningGapMax) {
        const Descent rest = DescentTo(i);
        const bool matches = rest.size > kClockSlack && rest.Matches(ExplainAsAhead(rest).mismatch);
        return matches ? std::optional(i) : std::nullopt;
      }
    }
    return std::nullopt;
  }

  // Decides which side of a descent is wrong. Returns the next file to look at.
  std::size_t Resolve(const Descent& descent) {
    // The reader's clock may have exposed only the last files of an error.
    if (const std::size_t last = descent.at - 1; last != right_.back() && IsFuture(last)) {
      const Descent whole{
          .at = descent.at, .top = shown_[last], .size = shown_[last] - descent.bottom()};
      if (const Explanation ahead = ExplainAsAhead(whole); whole.Matches(ahead.mismatch)) {
        return TakeAsCorrection(whole, ahead.leap);
      }
    }
    const Explanation ahead = ExplainAsAhead(descent);
    const Explanation behind = ExplainAsBehind(descent);
    if (ahead.Beats(behind, descent)) {
      return TakeAsCorrection(descent, ahead.leap);
    }
    if (behind.Beats(ahead, descent)) {
      return behind.leap;
    }
    if (const auto right = ahead.fits ? std::nullopt : FindSecondCorrection(descent, behind.edge)) {
      return *right;
    }
    if ((behind.fits || descent.Matches(behind.mismatch)) &&
        !IsRepeated(descent, ahead, behind.edge)) {
      return Guess(descent, ahead, behind);
    }
    // The clock was ahead for longer than its error, and no leap shows since when.
    if (!ahead.fits && descent.size > kRunningGapMax) {
      AddDoubt(descent, TimeBeforeRight(ahead.leap), descent.bottom());
    }
    return TakeAsCorrection(descent, ahead.edge);
  }

  // Both explanations are possible. The files get the times of the likelier one.
  std::size_t Guess(const Descent& descent, const Explanation& ahead, const Explanation& behind) {
    const std::int64_t lasted_ahead = descent.top - shown_[right_[ahead.leap]];
    const std::int64_t lasted_behind = shown_[behind.leap - 1] - descent.bottom();
    // Most steps back are corrections. Without a leap before it, a setting counts if it has lasted longer, and for a day.
    const bool is_ahead =
        !behind.fits || descent.size <= kClockErrorUnseenMax ||
        (ahead.fits ? ahead.mismatch <= behind.mismatch || !descent.Matches(behind.mismatch)
                    : lasted_ahead < std::max(lasted_behind, 24 * kHeartbeatMicros) &&
                          !descent.Matches(TimeOf(behind.edge) - descent.top));
    const bool may_be_ahead = is_ahead || ahead.fits || lasted_ahead <= kErrorLastsMax;
    AddDoubt(descent, may_be_ahead ? TimeBeforeRight(ahead.leap) : descent.bottom(),
             TimeOf(behind.leap));
    return is_ahead ? TakeAsCorrection(descent, ahead.edge) : behind.edge;
  }

  std::size_t TakeAsCorrection(const Descent& descent, std::size_t kept) {
    settled_ = kept;
    right_.resize(kept);
    right_.push_back(descent.at);
    return descent.at + 1;
  }

  void AddDoubt(const Descent& descent, std::int64_t from, std::int64_t to) {
    if (descent.size > kClockErrorUnseenMax) {
      times_.doubts.push_back({.earliest = std::min(from, descent.bottom()), .latest = to});
    }
  }

  // The files from `begin` to `end` were written between two right times. A clock may have been set again meanwhile.
  void AddWrong(std::size_t begin, std::size_t end, std::optional<std::int64_t> before,
                std::int64_t after) {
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
        times_.files.push_back(fault.Place(shown_[begin]).value_or(fault.lasted));
      }
      // Otherwise the clock could have shown any time, and no change would have a certain one.
      if (is_open) {
        fault.lasted.earliest =
            after - (fault.shown.latest - fault.shown.earliest) - kHeartbeatMicros;
      }
      times_.faults.push_back(fault);
    }
  }

  const std::span<const ManifestFileName> names_;
  const std::int64_t former_;
  const std::int64_t now_;
  ManifestTimes& times_;
  std::vector<std::int64_t> shown_;
  // For each file, the earliest time among it and all later files.
  std::vector<std::int64_t> least_from_;
  std::vector<std::size_t> right_;  // Ascending.
  std::size_t settled_ = 0;         // The position in `right_` of the last correction.
};

}  // namespace

std::int64_t ClampTime(std::int64_t unix_micros) {
  return std::clamp<std::int64_t>(unix_micros, 0, kLatest / 8);
}

std::int64_t MicrosOfSeconds(std::int64_t unix_seconds) {
  return std::clamp<std::int64_t>(unix_seconds, 0, ClampTime(kLatest) / 1'000'000) * 1'000'000;
}

TimeSpan Hull(const TimeSpan& one, const std::optional<TimeSpan>& other) {
  return {.earliest = std::min(one.earliest, other.value_or(one).earliest),
          .latest = std::max(one.latest, other.value_or(one).latest)};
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

TimeSpan WidenToFaults(TimeSpan span, const std::vector<ClockFault>& faults) {
  for (const ClockFault& fault : faults) {
    if (fault.lasted.earliest < span.latest && span.earliest < fault.lasted.latest) {
      span = Hull(span, fault.lasted);
    }
  }
  return span;
}

std::optional<TimeSpan> ManifestTimes::FindDoubt(std::int64_t moment) const {
  std::optional<TimeSpan> found;
  for (const TimeSpan& doubt : doubts) {
    if (doubt.earliest < moment && moment < doubt.latest) {
      found = Hull(doubt, found);
    }
  }
  return found;
}

ManifestTimes DateManifests(const std::vector<ManifestFileName>& names, std::int64_t now) {
  ManifestTimes times;
  std::int64_t former = 0;
  for (auto name = names.begin(); name != names.end();) {
    const auto end = std::ranges::upper_bound(name, names.end(), name->timeline, {},
                                              &ManifestFileName::timeline);
    former = TimelineDater({name, end}, former, ClampTime(now), times)
                 .Run(end == names.end() ? kLatest : ClampTime(end->unix_micros));
    name = end;
  }
  return times;
}

}  // namespace quorate::archive
