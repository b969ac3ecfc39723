// ReplicaHolds counts the requests that need one open replica until they end. Planned changes wait for them: the removal
// of the replica from its group, and the balancing of leaders. A hold does not delay a deletion, a repair or a stop.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "base/result.h"

namespace quorate::cluster {

class Repository;

// A client may keep a request open for ever, so no change waits for a hold longer than this.
inline constexpr std::chrono::minutes kHoldMax(10);

class ReplicaHolds {
 public:
  enum class Kind : std::uint8_t {
    kReplica,
    // This kind delays only the balancing of leaders. It is for work that the next leader would
    // repeat.
    kLeadership,
  };

  // Takes a hold, and returns the number to pass to Release().
  std::uint64_t Take(Kind kind = Kind::kReplica);
  void Release(std::uint64_t hold);
  bool IsHeld() const;

  // Returns whether a hand-over of the leadership should still wait. A caller that wants another
  // leader repeats the call every few seconds. A leader continues taking requests, so only the
  // holds that existed at the first call count, and for at most kHoldMax.
  bool DelayHandOver(std::chrono::nanoseconds now);

 private:
  struct HandOver {
    std::uint64_t first_ignored = 0;
    std::chrono::nanoseconds first_call{0};
    std::chrono::nanoseconds last_call{0};
  };

  mutable Mutex mutex_;
  std::uint64_t next_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::map<std::uint64_t, Kind> running_ QUORATE_GUARDED_BY(mutex_);
  std::optional<HandOver> hand_over_ QUORATE_GUARDED_BY(mutex_);
};

// Returns a handle to the same repository, which holds its replica until the last copy ends. Null and errors pass through.
Result<std::shared_ptr<Repository>> HoldReplica(
    Result<std::shared_ptr<Repository>> found,
    ReplicaHolds::Kind kind = ReplicaHolds::Kind::kReplica);

}  // namespace quorate::cluster
