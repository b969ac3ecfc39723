// ChangeJournal lists the partitions that have changed recently, so that a reader need not look at all of them.
//
// It keeps the newest kKept changes, in memory only. A reader that is further behind must read everything again.
// Safe from any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "base/ids.h"
#include "base/mutex.h"

namespace quorate::cluster {

class ChangeJournal {
 public:
  static constexpr std::size_t kKept = 1 << 16;

  // Declares the changes up to `position` unknown. Call it before the first Add().
  void BeginAfter(std::uint64_t position) {
    const MutexLock lock(mutex_);
    forgotten_ = newest_ = position;
  }

  // Without a position, the change gets the next one. A position that is out of order counts as the newest.
  void Add(PartitionId partition, std::optional<std::uint64_t> position = std::nullopt) {
    const MutexLock lock(mutex_);
    newest_ = std::max(newest_, position.value_or(newest_ + 1));
    changes_.emplace_back(newest_, partition);
    if (changes_.size() > kKept) {
      forgotten_ = changes_.front().first;
      changes_.pop_front();
    }
  }

  std::uint64_t newest() const {
    const MutexLock lock(mutex_);
    return newest_;
  }

  // Returns the partitions that have changed after `position`, or nullopt if some of these changes
  // are unknown.
  std::optional<std::set<PartitionId>> ListAfter(std::uint64_t position) const {
    const MutexLock lock(mutex_);
    if (position < forgotten_) {
      return std::nullopt;
    }
    std::set<PartitionId> changed;
    for (auto at = changes_.rbegin(); at != changes_.rend() && at->first > position; ++at) {
      changed.insert(at->second);
    }
    return changed;
  }

 private:
  mutable Mutex mutex_;
  std::deque<std::pair<std::uint64_t, PartitionId>> changes_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t forgotten_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::uint64_t newest_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::cluster
