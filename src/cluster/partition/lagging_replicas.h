// LaggingReplicas knows which replicas of this node do not keep up with their groups. Requests for their repositories go
// to other nodes (ReplicaLocator) instead of waiting here. A replica lags for one of five reasons:
//
//   it waits for a copy   the leader has dropped entries that it lacks
//   it waits for a pack   it is a learner, and a slow link has held up its next entry for some time
//   it rests              the disk has no space for it, and the other voters can continue without it
//   it leaves             its group is about to remove it, and running requests should end before that
//   it is damaged         it lacks objects, and another replica takes its requests
//
// An intact leader never lags, whatever a former one has told it. No other node would do its work, such as archiving.
//
// A resting replica drops what its leader sends, as a network may, so the log does not fill the rest of the disk. It
// still votes. The leader sees a member that is away, and keeps no log for it.
//
// A read may have begun here before the replica lagged. If the replica rests or waits for a copy, the entries that the
// read needs will not come, so it fails at the next dropped message or offer.
//
// Safe from any thread. Nothing blocks. Lags() and Drops() take no lock while all replicas keep up.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/liveness/node_health.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_registry.h"
#include "env/clock.h"
#include "peer/links.h"

namespace quorate::cluster {

class LaggingReplicas {
 public:
  // All references outlive it.
  struct Deps {
    NodeId self;
    const env::Clock& clock;
    const DiskGuard& guard;
    const NodeHealth& health;
    const PartitionRegistry& registry;
    const peer::Links& links;
  };

  explicit LaggingReplicas(const Deps& deps) : deps_(deps) {}

  bool Lags(PartitionId partition) const;
  // Whether the replica rests.
  bool PausesForSpace(const Partition& partition) const;
  // Whether the open replica must not get this message of the engine.
  bool Drops(Partition& partition, std::string_view message);

  // The leader has offered a copy. It repeats that until the replica has one.
  void NoteOffer(PartitionId partition);
  void NoteCopied(PartitionId partition);
  void NoteDamaged(PartitionId partition, bool damaged);
  // No other node has taken a request. A damaged replica serves what it can for a while.
  void NoteNoOtherServes(PartitionId partition);
  // The leader is about to remove the replica, and repeats that until it has. Returns since how long.
  std::chrono::nanoseconds NoteLeaving(PartitionId partition);
  // The election that wakes the group again is no sign of a fault.
  void NoteAsleep(PartitionId partition);
  // A copy of so many bytes did not fit. 0: it may fit now.
  void NoteTooLarge(PartitionId partition, std::uint64_t bytes);
  // Whether it still does not.
  bool IsTooLarge(PartitionId partition) const;
  // What a copy may still write. It may use half of the reserve if the group can answer no read without this replica.
  std::uint64_t SpaceForCopy(PartitionId partition) const;
  bool MayCopy(PartitionId partition) const;
  // The copy of this one partition may use half of the reserve too, because it should be smaller than the resting replica
  // (ReplicaShrinker). 0: none.
  void SetShrinking(PartitionId partition) { shrinking_ = partition; }
  // Whether only that allows the finished copy, so that it must free more than it has taken.
  bool MustShrink(PartitionId partition) const;

  // kResourceExhausted: a majority of the group would need a voter whose disk is full.
  Status CheckMajorityHasSpace(const txn::TransactionManager& group) const;

  // Now and then. Forgets what has ended.
  void Expire();

 private:
  // An event that repeats without long pauses.
  struct Streak {
    void Note(std::chrono::nanoseconds now);
    bool Continues(std::chrono::nanoseconds now) const;
    bool IsLong(std::chrono::nanoseconds now) const;

    std::chrono::nanoseconds first{0};
    std::chrono::nanoseconds last{0};
  };
  struct Lag {
    Streak offers;
    Streak elections;
    Streak packs;
    std::chrono::nanoseconds needed_until{0};
    std::chrono::nanoseconds leaves_since{0};
    std::chrono::nanoseconds leaves_until{0};
    bool leaves_unopened = false;  // A running copy would open the replica that leaves.
    bool damaged = false;
    std::chrono::nanoseconds serves_until{0};  // Although it is damaged.
    std::uint64_t too_large = 0;
    std::chrono::nanoseconds too_large_at{0};
  };

  bool AllKeepUp() const { return !any_ && !deps_.health.FullHere(); }
  Lag Find(PartitionId partition) const;
  Lag& Use(PartitionId partition) QUORATE_REQUIRES(mutex_);
  void NoteElection(PartitionId partition);
  bool LacksSpace(PartitionId partition) const;
  bool IsNeeded(const Partition& partition) const;
  std::size_t CountOthersWithSpace(const std::vector<ReplicaId>& voters) const;

  const Deps deps_;
  std::atomic<PartitionId> shrinking_{};
  std::atomic<bool> any_{false};  // lags_ is not empty.
  mutable Mutex mutex_;
  std::map<PartitionId, Lag> lags_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
