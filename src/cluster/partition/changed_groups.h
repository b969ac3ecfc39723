// GroupChangeLog remembers which replicas of this node were closed or have got another size lately. Only an open replica
// changes its members, so a reader that also asks about the open ones misses nothing.
//
// Safe from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace quorate::cluster {

struct ChangeCursor {
  std::uint64_t run = 0;  // Random. Each start of a node begins a new log.
  std::uint64_t next = 0;
};

struct ChangedGroups {
  ChangeCursor cursor{};
  std::optional<std::vector<PartitionId>> partitions{};  // Nothing: the log has dropped some.
};

class GroupChangeLog {
 public:
  static constexpr std::size_t kKeptMax = 100'000;

  explicit GroupChangeLog(std::uint64_t run) : run_(run) {}

  void Add(const std::vector<PartitionId>& partitions) {
    const MutexLock lock(mutex_);
    kept_.insert(kept_.end(), partitions.begin(), partitions.end());
    for (; kept_.size() > kKeptMax; ++first_) {
      kept_.pop_front();
    }
  }

  ChangedGroups Read(const ChangeCursor& cursor) const {
    const std::uint64_t from = cursor.run == run_ ? cursor.next : 0;
    const MutexLock lock(mutex_);
    ChangedGroups changed{.cursor = {.run = run_, .next = first_ + kept_.size()}};
    if (from >= first_ && from <= changed.cursor.next) {
      changed.partitions.emplace(kept_.begin() + static_cast<std::ptrdiff_t>(from - first_),
                                 kept_.end());
    }
    return changed;
  }

 private:
  const std::uint64_t run_;
  mutable Mutex mutex_;  // Guards what follows.
  std::deque<PartitionId> kept_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t first_ QUORATE_GUARDED_BY(mutex_) = 0;  // The number of the oldest one.
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::ChangeCursor> {
  static void Visit(auto& archive, auto& cursor) { archive(cursor.run, cursor.next); }
};
template <>
struct Fields<cluster::ChangedGroups> {
  static void Visit(auto& archive, auto& changed) { archive(changed.cursor, changed.partitions); }
};

}  // namespace quorate
