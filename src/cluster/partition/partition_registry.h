// PartitionRegistry finds the partitions of a node that run, by their ids, also while they are being
// opened. Messages of other nodes and the ticks of the clock reach them through it.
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
  // `leader` led its group last, as far as this node knows.
  void Remove(PartitionId id, ReplicaId leader) {
    const MutexLock lock(mutex_);
    partitions_.erase(id);
    ticking_.erase(id);
    last_leaders_.insert_or_assign(id, leader);
  }
  // 0: unknown.
  ReplicaId LastLeader(PartitionId id) const {
    const MutexLock lock(mutex_);
    const auto found = last_leaders_.find(id);
    return found == last_leaders_.end() ? ReplicaId{} : found->second;
  }
  // The repository was deleted.
  void Forget(PartitionId id) {
    const MutexLock lock(mutex_);
    last_leaders_.erase(id);
  }

  // Null if it does not run.
  std::shared_ptr<Partition> Find(PartitionId id) const {
    const MutexLock lock(mutex_);
    const auto found = partitions_.find(id);
    return found == partitions_.end() ? nullptr : found->second.lock();
  }
  std::vector<std::shared_ptr<Partition>> List() const {
    const MutexLock lock(mutex_);
    return Lock(partitions_);
  }

  // Without the quiesced ones, so that thousands of those cost nothing ten times a second.
  std::vector<std::shared_ptr<Partition>> ListTicking() const {
    const MutexLock lock(mutex_);
    return Lock(ticking_);
  }
  // After `quiesced_ticks` of the partition has become 0, or more than that.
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

  mutable Mutex mutex_;  // Guards what follows.
  std::map<PartitionId, ReplicaId> last_leaders_
      QUORATE_GUARDED_BY(mutex_);  // Of partitions that ran.
  Partitions partitions_ QUORATE_GUARDED_BY(mutex_);
  Partitions ticking_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
