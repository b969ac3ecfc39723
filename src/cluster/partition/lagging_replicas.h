// LaggingReplicas knows which replicas of this node do not keep up with their groups. Requests for their repositories go
// to other nodes (ReplicaLocator) instead of waiting here. A replica lags for one of five reasons:
//
//   it waits for a copy   the leader has dropped entries that it lacks
//   it waits for a pack   it is a learner, and a slow link has held up its next entry for some time
//   it rests              the disk has no space for it, and the other voters can continue without it
//   it leaves             its group is about to remove it, and running requests should end before that
//   it is damaged         it lacks objects, and another replica takes its requests
//
// An intact leader never lags, whatever a former leader has sent it, because no other node would do
// its work, such as archiving.
//
// A resting replica drops the messages of its leader, as a network may, so the log does not fill
// the rest of the disk. It still votes. The leader sees a member that is away, and keeps no log for
// it.
//
// A read may have begun here before the replica lagged. If the replica rests or waits for a copy, the entries that the
// read needs will not come, so it fails at the next dropped message or offer.
//
// Safe from any thread. No call blocks. Lags() and Drops() take no lock while all replicas keep up.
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
  // The referenced objects must outlive the LaggingReplicas.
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
  // Returns whether the replica rests because the disk has no space for it.
  bool PausesForSpace(const Partition& partition) const;
  // Returns whether this Raft message must be dropped instead of being delivered to the open
  // replica.
  bool Drops(Partition& partition, std::string_view message);

  // Records that the leader has offered a copy. The leader repeats the offer until the replica has
  // a copy.
  void NoteOffer(PartitionId partition);
  void NoteCopied(PartitionId partition);
  void NoteDamaged(PartitionId partition, bool damaged);
  // Records that no other node has accepted a request. A damaged replica then serves what it can
  // for a while.
  void NoteNoOtherServes(PartitionId partition);
  // Records that the leader is about to remove the replica. The leader repeats this notice until
  // the removal is done. Returns the time since the first notice.
  std::chrono::nanoseconds NoteLeaving(PartitionId partition);
  // Records that the group falls asleep, so that the election that wakes it is not taken for a
  // fault.
  void NoteAsleep(PartitionId partition);
  // Records that a copy of `bytes` bytes did not fit on the disk. A value of 0 means that it may
  // fit now.
  void NoteTooLarge(PartitionId partition, std::uint64_t bytes);
  // Returns whether the copy that NoteTooLarge() has recorded still does not fit.
  bool IsTooLarge(PartitionId partition) const;
  // Returns the bytes that a copy may still write. A copy may use half of the disk's reserve if the
  // group can answer no read without this replica.
  std::uint64_t SpaceForCopy(PartitionId partition) const;
  bool MayCopy(PartitionId partition) const;
  // Lets the copy of this one partition use half of the reserve too, because the copy should be
  // smaller than the resting replica (ReplicaShrinker). A value of 0 selects no partition.
  void SetShrinking(PartitionId partition) { shrinking_ = partition; }
  // Returns whether only SetShrinking() permits the finished copy. The copy must then free more
  // space than it has taken.
  bool MustShrink(PartitionId partition) const;

  // Returns kResourceExhausted if a majority of the group would need a voter whose disk is full.
  Status CheckMajorityHasSpace(const txn::TransactionManager& group) const;

  // Forgets the lags that have ended. Must be called periodically.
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
    // True if the leaving replica was closed at the last notice. A running copy would open it.
    bool leaves_unopened = false;
    bool damaged = false;
    // Until this time the replica serves although it is damaged.
    std::chrono::nanoseconds serves_until{0};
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
  std::atomic<bool> any_{false};  // True if lags_ is not empty.
  mutable Mutex mutex_;
  std::map<PartitionId, Lag> lags_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
