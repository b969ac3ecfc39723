// PartitionRegistry finds the running partitions of a node by their ids, including those that are
// still being opened. Messages of other nodes and the ticks of the clock reach the partitions
// through it.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"

namespace quorate::cluster {

class Partition;

class PartitionRegistry {
 public:
  void Add(PartitionId id, std::weak_ptr<Partition> partition) {
    const MutexLock lock(mutex_);
    ticking_.insert_or_assign(id, partition);
    partitions_.insert_or_assign(id, std::move(partition));
  }
  // Removes a partition. `leader` is the last leader of its group that this node knows.
  void Remove(PartitionId id, ReplicaId leader) {
    const MutexLock lock(mutex_);
    partitions_.erase(id);
    ticking_.erase(id);
    last_leaders_.insert_or_assign(id, leader);
  }
  // Returns the leader that Remove() has recorded, or 0 if it is unknown.
  ReplicaId LastLeader(PartitionId id) const {
    const MutexLock lock(mutex_);
    const auto found = last_leaders_.find(id);
    return found == last_leaders_.end() ? ReplicaId{} : found->second;
  }
  // Forgets the last leader of a deleted repository.
  void Forget(PartitionId id) {
    const MutexLock lock(mutex_);
    last_leaders_.erase(id);
  }

  // Returns null if the partition is not running.
  std::shared_ptr<Partition> Find(PartitionId id) const {
    const MutexLock lock(mutex_);
    const auto found = partitions_.find(id);
    return found == partitions_.end() ? nullptr : found->second.lock();
  }
  std::vector<std::shared_ptr<Partition>> List() const {
    const MutexLock lock(mutex_);
    return Lock(partitions_);
  }

  // Returns the partitions that are not quiesced, so that thousands of quiesced ones cost nothing
  // at each tick.
  std::vector<std::shared_ptr<Partition>> ListTicking() const {
    const MutexLock lock(mutex_);
    return Lock(ticking_);
  }
  // Must be called after the partition's `quiesced_ticks` has changed to 0 or from 0.
  void NoteQuiesced(PartitionId id, const std::atomic<int>& quiesced_ticks) {
    const MutexLock lock(mutex_);
    if (quiesced_ticks > 0) {
      ticking_.erase(id);
    } else if (const auto found = partitions_.find(id); found != partitions_.end()) {
      ticking_.insert(*found);
    }
  }

 private:
  using Partitions = std::map<PartitionId, std::weak_ptr<Partition>>;

  static std::vector<std::shared_ptr<Partition>> Lock(const Partitions& partitions) {
    std::vector<std::shared_ptr<Partition>> running;
    running.reserve(partitions.size());
    for (const auto& [id, partition] : partitions) {
      if (std::shared_ptr<Partition> found = partition.lock()) {
        running.push_back(std::move(found));
      }
    }
    return running;
  }

  mutable Mutex mutex_;  // Guards the members below.
  // The last leaders of partitions that have stopped.
  std::map<PartitionId, ReplicaId> last_leaders_ QUORATE_GUARDED_BY(mutex_);
  Partitions partitions_ QUORATE_GUARDED_BY(mutex_);
  Partitions ticking_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
