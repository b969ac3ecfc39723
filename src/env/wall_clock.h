// WallClock is the one rule for the time of day. Code that dates or schedules asks it, and never reads
// Clock::WallUnix() itself (tools/check_layers.py). docs/runbooks/clocks.md describes the rule for operators.
//
// The time of day may be wrong, so it never decides a removal. Data ages by cluster::RunningTime.
// All times count from 1970.
//
// One for each process. Safe from any thread. Nothing blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "env/clock.h"

namespace quorate::env {

class WallClock {
 public:
  // Nodes whose clocks differ by more disagree.
  static constexpr std::chrono::seconds kDifferenceMax{1};
  // A stored time that is further in the future was written under a wrong clock.
  static constexpr std::chrono::minutes kAheadMax{1};

  // `clock` outlives it.
  explicit WallClock(const Clock& clock);

  WallClock(const WallClock&) = delete;
  WallClock& operator=(const WallClock&) = delete;

  // The plain reading: for the time of a record, and for the end of a token.
  std::chrono::microseconds Now() const;
  std::int64_t NowSeconds() const { return Now() / std::chrono::seconds(1); }

  // How the clock differs from other nodes, as a sentence about the node: "its clock is 2 hours ahead of other nodes".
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

  // The node starts, and has not compared its clock yet.
  void Start();
  // By how much the clock is ahead of most nodes. Nothing: no other node answers.
  void NoteDifference(std::optional<std::chrono::microseconds> ahead);
  // The same, but 0 if no time has a majority.
  void NoteMajority(std::chrono::microseconds ahead);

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
    std::chrono::microseconds
        offset{};  // The wall clock minus the monotonic one, at the last reading.
    std::optional<std::chrono::microseconds> ahead_of_most{};
    // A step ends the error, until a comparison shows the former offset of the majority again, or is clearly later.
    std::chrono::microseconds error{};
    std::chrono::microseconds majority_offset{};
    std::optional<std::chrono::nanoseconds> stepped_at{};
  };

  std::chrono::microseconds Read() const QUORATE_REQUIRES(mutex_);

  const Clock& clock_;
  const Corrected corrected_{*this};
  std::atomic<bool> has_error_{false};  // Keeps pushes off the mutex.
  mutable Mutex mutex_;
  mutable State state_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::env
