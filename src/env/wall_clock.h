// WallClock is the one rule for the time of day. Code that deletes or schedules asks it, and never reads
// Clock::WallUnix() itself (tools/check_layers.py). docs/operating/clocks.md describes the rule for operators.
//
// The clock is in doubt:
//
//   - while it differs from most nodes, and after a start until it was compared with them
//   - after a jump against the monotonic clock, until it returns, a day has passed or the process starts again
//   - for a day after a start more than 30 days after the last reading, unless other nodes confirm it
//
// Each call compares the two clocks, so no reading follows a jump unnoticed. All times count from 1970.
//
// One for each process. Safe from any thread. Nothing blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"

namespace quorate::env {

class WallClock {
 public:
  // Nodes whose clocks differ by more disagree.
  static constexpr std::chrono::seconds kDifferenceMax{1};
  // A stored time that is further in the future was written under a wrong clock.
  static constexpr std::chrono::minutes kAheadMax{1};
  static constexpr std::chrono::minutes kJumpMax{15};
  static constexpr std::chrono::hours kDoubtFor{24};
  static constexpr std::chrono::days kStopMax{30};
  // After a start, the other nodes get so long to answer before this one relies on itself.
  static constexpr std::chrono::minutes kCompareWithin{1};

  // Readings of the clock, from the first to the last. Both 0: none.
  struct Span {
    std::chrono::microseconds first{};
    std::chrono::microseconds last{};

    bool Contains(std::chrono::microseconds time) const {
      return last.count() != 0 && first <= time && time <= last;
    }
    friend bool operator==(const Span&, const Span&) = default;
  };
  // What a node stores for its next start.
  struct Memory {
    std::chrono::microseconds last{};  // The last reading, even a doubted one.
    Span set_back{};  // The last step back, from its `last` to its `first`, until a leap undoes it.
    Span behind{};    // FindTimesBehind()

    friend bool operator==(const Memory&, const Memory&) = default;
  };

  // `clock` outlives it.
  explicit WallClock(const Clock& clock);

  WallClock(const WallClock&) = delete;
  WallClock& operator=(const WallClock&) = delete;

  // The reading, also in doubt: for the time of a record, and for what must end or happen regardless.
  std::chrono::microseconds Now() const;
  std::int64_t NowSeconds() const { return Now() / std::chrono::seconds(1); }

  // For removals by age: what has an earlier time is older than `age`. kUnavailable: the clock is in doubt.
  Result<std::chrono::microseconds> Cutoff(std::chrono::microseconds age) const;
  // Has all readings between a step back and the leap that undid it. A record with such a time may be younger than it looks.
  Span FindTimesBehind() const { return Remember().behind; }
  // Why the clock is in doubt, as a sentence about the node, such as "its clock has jumped 2h ahead".
  std::optional<std::string> Doubt() const;
  // The same for operators: it leaves out the wait for the other nodes after each start.
  std::optional<std::string> Warning() const;
  // The last value of NoteDifference().
  std::optional<std::chrono::microseconds> FindDifference() const;

  // By how much the clock is ahead, if most nodes agree that it is more than kAheadMax off. Otherwise 0.
  std::chrono::microseconds FindError() const;
  // The clock without that error, for the times of changes. A node leads each group that it wakes, whatever its clock shows.
  const Clock& corrected() const { return corrected_; }

  // For schedules: whether `period` has passed since a stored time. No job waits for a time far in the future.
  bool HasPassed(std::chrono::microseconds stored, std::chrono::microseconds period) const;
  // Whether a time that should be in the past of `now` was written under a wrong clock.
  static bool IsFarAhead(std::chrono::microseconds stored, std::chrono::microseconds now) {
    return stored > now + kAheadMax;
  }

  // For the node that owns the clock.

  // The node starts, which ends the doubt after a jump. `stored` is missing at a first start.
  void Start(const std::optional<Memory>& stored, bool has_other_nodes);
  // By how much the clock is ahead of most nodes. Nothing: no other node answers.
  void NoteDifference(std::optional<std::chrono::microseconds> ahead);
  // The same, but 0 if no time has a majority.
  void NoteMajority(std::chrono::microseconds ahead);
  Memory Remember() const;

 private:
  class Corrected final : public Clock {
   public:
    explicit Corrected(const WallClock& wall) : wall_(wall) {}
    std::chrono::nanoseconds Monotonic() const override { return wall_.clock_.Monotonic(); }
    std::chrono::microseconds WallUnix() const override;

   private:
    const WallClock& wall_;
  };

  struct State {
    // The wall clock minus the monotonic one: the last value that was trusted, and the last one that was seen.
    std::chrono::microseconds trusted_offset{};
    std::chrono::microseconds offset{};
    std::optional<std::chrono::nanoseconds> jumped_at{};  // Monotonic, like `started_at`.
    std::chrono::nanoseconds started_at{};
    std::optional<std::chrono::microseconds> long_stop{};
    bool awaits_others = false;
    std::optional<std::chrono::microseconds> ahead_of_most{};
    // A step ends the error, until a comparison shows the former offset of the majority again, or is clearly later.
    std::chrono::microseconds error{};
    std::chrono::microseconds majority_offset{};
    std::optional<std::chrono::nanoseconds> stepped_at{};
    Memory memory{};
  };

  std::chrono::microseconds Read() const QUORATE_REQUIRES(mutex_);
  bool AwaitsOthers() const QUORATE_REQUIRES(mutex_);
  std::optional<std::string> FindWarning() const QUORATE_REQUIRES(mutex_);
  std::optional<std::string> FindDoubt() const QUORATE_REQUIRES(mutex_);

  const Clock& clock_;
  const Corrected corrected_{*this};
  std::atomic<bool> has_error_{false};  // Keeps pushes off the mutex.
  mutable Mutex mutex_;
  mutable State state_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::env
