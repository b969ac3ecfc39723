// SweepPace spaces out periodic work that visits every item of a table, so that its average cost does not grow with the table.
#pragma once

#include <cstddef>

namespace quorate::cluster {

class SweepPace {
 public:
  // Returns whether a table of `items` items is due for a sweep. Call it once in each period, on
  // one thread. A small table is due every time.
  bool IsDue(std::size_t items) {
    if (++periods_ * kItemsPerPeriod < items) {
      return false;
    }
    periods_ = 0;
    return true;
  }

 private:
  static constexpr std::size_t kItemsPerPeriod = 1000;

  std::size_t periods_ = 0;  // The number of periods since the last sweep.
};

}  // namespace quorate::cluster
