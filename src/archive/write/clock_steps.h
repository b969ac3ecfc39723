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
  // Returns the wall time of the last Note(), in microseconds.
  std::int64_t reading() const { return last_ ? last_->monotonic + last_->offset : 0; }
  // Returns the wall time that the clock will show at `monotonic`, unless it is set meanwhile.
  std::int64_t ReadingAt(std::chrono::nanoseconds monotonic) const {
    return last_ ? monotonic / std::chrono::microseconds(1) + last_->offset : 0;
  }
  // Notes that the clock is `ahead` of most nodes by this much. If its last step explains the
  // difference, that step has begun a fault.
  void NoteDifference(std::chrono::microseconds ahead);
  // Notes the result of env::WallClock::FindError(). Without a step, the error existed at the
  // start.
  void NoteError(std::chrono::microseconds error);
  // Returns and clears the periods in which the clock differed from the other nodes, or from a
  // setting to which it has returned.
  std::vector<ClockFault> TakeFaults();

 private:
  // One reading of both clocks, in microseconds.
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

  // The first reading. It is cleared when the clock is set, or a fault is recorded for the start.
  std::optional<Reading> first_;
  std::optional<Reading> last_;
  // The latest steps that no other step has undone.
  std::vector<Step> steps_;
  std::vector<ClockFault> faults_;
};

}  // namespace quorate::archive
