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
  const Reading before = std::exchange(last_, now).value_or(now);
  if (std::abs(now.offset - before.offset) <= kClockSlack) {
    return false;
  }
  if (steps_.size() == kStepsMax) {
    steps_.erase(steps_.begin());
  }
  steps_.push_back({.before = before, .after = now});
  const auto first = std::ranges::find_if(steps_, [&now](const Step& step) {
    return std::abs(step.before.offset - now.offset) <= kClockSlack;
  });
  for (auto step = first; step != steps_.end() && step + 1 != steps_.end(); ++step) {
    const auto shifted = [&step](std::int64_t offset) {
      return TimeSpan{.earliest = step->before.monotonic + offset,
                      .latest = step[1].after.monotonic + offset};
    };
    faults_.push_back({.lasted = shifted(now.offset), .shown = shifted(step->after.offset)});
  }
  steps_.erase(first, steps_.end());
  return true;
}

std::vector<ClockFault> ClockSteps::TakeFaults() {
  return std::exchange(faults_, {});
}

}  // namespace quorate::archive
