// Repeats a change of the meta partition that has lost a race.
#pragma once

#include "base/result.h"

namespace quorate::cluster {

// `attempt` returns a Result, and begins with a current snapshot. Returns the first result other than kConflict, or the
// last one.
template <class Attempt>
auto RetryOnConflict(const Attempt& attempt) {
  constexpr int kRetriesMax = 20;
  for (int retries = 0;; ++retries) {
    auto result = attempt();
    if (result || result.error().code() != Code::kConflict || retries == kRetriesMax) {
      return result;
    }
  }
}

}  // namespace quorate::cluster
