// StaleReads decides whether this node may answer reads without a majority, and how old such answers are
// (docs/decisions/0054).
//
// It records when the node last reached each other node, and when a majority last confirmed its
// catalog. The record is not synced. After a crash it is older than the truth, and never newer than
// the stored catalog.
//
// Safe from any thread. Load() and Note() block, and are for one thread at a time.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "env/clock.h"
#include "txn/pace.h"

namespace quorate::cluster {

class StaleReads {
 public:
  // All dependencies outlive the StaleReads.
  struct Deps {
    NodeId self;
    std::chrono::seconds age_max;  // The limit 0 allows no stale reads.
    const env::Clock& clock;
    const txn::Pace& pace;
    LocalRecords& records;
    std::function<bool(NodeId)> reaches;  // Calls peer::Links::Reaches().
  };

  explicit StaleReads(Deps deps);

  // Loads the stored record. It must be the first call.
  Status Load();
  // Records which of `others` this node reaches. Call it about once a second. `confirmed` is the
  // monotonic time of the last read barrier of the catalog.
  Status Note(const std::vector<NodeId>& others, std::optional<std::chrono::nanoseconds> confirmed);

  // Returns the age of a stale read, given the voters of the group and of the catalog. Returns
  // nullopt if a read of the group needs its barrier: the node reaches a majority, has only just
  // lost it, or lost it too long ago.
  std::optional<std::chrono::seconds> AgeOf(const std::vector<NodeId>& group,
                                            const std::vector<NodeId>& directory) const;

 private:
  bool HasLost(const std::vector<NodeId>& voters) const;
  std::optional<std::chrono::seconds> LastMajority(const std::vector<NodeId>& voters) const
      QUORATE_REQUIRES(mutex_);
  std::chrono::seconds Now() const;

  const Deps deps_;
  const std::chrono::nanoseconds begun_;
  LocalRecords::Contacts saved_;
  std::chrono::nanoseconds saved_at_;
  std::optional<std::chrono::nanoseconds> confirmed_;

  mutable Mutex mutex_;
  LocalRecords::Contacts contacts_ QUORATE_GUARDED_BY(mutex_);
  // The time at which each node was last reached, by the monotonic clock.
  std::map<NodeId, std::chrono::nanoseconds> reached_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
