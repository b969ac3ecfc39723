// RateLimiter limits the total bytes per second that several threads copy. Time without copies
// earns no credit.
//
// Safe from any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/mutex.h"

namespace quorate::cluster {

class RateLimiter {
 public:
  // A rate of 0 means that there is no limit.
  explicit RateLimiter(std::uint64_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  // Counts a piece that has arrived at `now`. Returns the time at which the caller may ask for the
  // next piece, which is when the earlier pieces have used up their time.
  std::chrono::nanoseconds Add(std::uint64_t bytes, std::chrono::nanoseconds now) {
    if (bytes_per_second_ == 0) {
      return now;
    }
    const MutexLock lock(mutex_);
    const std::chrono::nanoseconds begin = std::max(end_, now);
    end_ = begin + std::chrono::nanoseconds(bytes * std::nano::den / bytes_per_second_);
    return begin;
  }

 private:
  const std::uint64_t bytes_per_second_;
  Mutex mutex_;
  std::chrono::nanoseconds end_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::cluster
