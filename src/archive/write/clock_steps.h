// ClockSteps notices when a node's wall clock is set, and when it has come back. One thread at a time.
//
// The manifests show the faults of the catalog leader's clock. Those of other nodes reach a reader only as records
// (dating.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "archive/format/manifest_times.h"

namespace quorate::archive {

class ClockSteps {
 public:
  // Returns whether the clock has been set by more than kClockSlack since the last call.
  bool Note(std::chrono::nanoseconds monotonic, std::chrono::microseconds wall);
  // Of the last call, in microseconds.
  std::int64_t reading() const { return last_ ? last_->monotonic + last_->offset : 0; }
  // What the clock shows at another time, unless it is set.
  std::int64_t ReadingAt(std::chrono::nanoseconds monotonic) const {
    return last_ ? monotonic / std::chrono::microseconds(1) + last_->offset : 0;
  }
  // The clock is so far ahead of most nodes. If its last step explains that, the step has begun a fault.
  void NoteDifference(std::chrono::microseconds ahead);
  // env::WallClock::FindError(). Without a step, the error was there at the start.
  void NoteError(std::chrono::microseconds error);
  // The times in which the clock was away from the other nodes, or from a setting to which it has returned.
  std::vector<ClockFault> TakeFaults();

 private:
  // In microseconds.
  struct Reading {
    std::int64_t monotonic = 0;
    std::int64_t offset = 0;  // The wall clock minus the monotonic one.
  };
  struct Step {
    Reading before;
    Reading after;
    bool is_reported = false;
  };

  void AddFault(const Step& step, std::int64_t until_monotonic, std::int64_t right_offset);

  std::optional<Reading> first_;  // Until the clock is set, or the start has its fault.
  std::optional<Reading> last_;
  std::vector<Step> steps_;  // The latest ones that no other has undone.
  std::vector<ClockFault> faults_;
};

}  // namespace quorate::archive
