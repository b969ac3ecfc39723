#include "archive/write/clock_steps.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <utility>

namespace quorate::archive {

bool ClockSteps::Note(std::chrono::nanoseconds monotonic, std::chrono::microseconds wall) {
  constexpr std::size_t kStepsMax = 16;
  const std::int64_t micros = monotonic / std::chrono::microseconds(1);
  const Reading now{.monotonic = micros, .offset = wall.count() - micros};
  first_ = last_ ? first_ : now;
  const Reading before = std::exchange(last_, now).value_or(now);
  if (std::abs(now.offset - before.offset) <= kClockSlack) {
    return false;
  }
  first_.reset();
  if (steps_.size() == kStepsMax) {
    steps_.erase(steps_.begin());
  }
  steps_.push_back({.before = before, .after = now});
  const auto first = std::ranges::find_if(steps_, [&now](const Step& step) {
    return std::abs(step.before.offset - now.offset) <= kClockSlack;
  });
  for (auto step = first; step != steps_.end() && step + 1 != steps_.end(); ++step) {
    AddFault(*step, step[1].after.monotonic, now.offset);
  }
  steps_.erase(first, steps_.end());
  return true;
}

// The node may stop before its clock returns. Later changes get the time of the other nodes.
void ClockSteps::NoteDifference(std::chrono::microseconds ahead) {
  if (steps_.empty() || !last_) {
    return;
  }
  Step& step = steps_.back();
  const std::int64_t right_offset = step.after.offset - ahead.count();
  if (std::abs(right_offset - step.before.offset) <= kClockSlack &&
      !std::exchange(step.is_reported, true)) {
    AddFault(step, last_->monotonic + kClockSlack, step.before.offset);
  }
}

// An error that comes later without a step is that of the other nodes.
void ClockSteps::NoteError(std::chrono::microseconds error) {
  if (error.count() != 0 && first_ && last_ &&
      last_->monotonic - first_->monotonic <= kClockSlack) {
    AddFault({.before = {.monotonic = first_->monotonic - kClockSlack}, .after = *first_},
             last_->monotonic + kClockSlack, first_->offset - error.count());
    first_.reset();
  }
}

void ClockSteps::AddFault(const Step& step, std::int64_t until_monotonic,
                          std::int64_t right_offset) {
  const auto shifted = [&](std::int64_t offset) {
    return TimeSpan{.earliest = step.before.monotonic + offset, .latest = until_monotonic + offset};
  };
  faults_.push_back({.lasted = shifted(right_offset), .shown = shifted(step.after.offset)});
}

std::vector<ClockFault> ClockSteps::TakeFaults() {
  return std::exchange(faults_, {});
}

}  // namespace quorate::archive
