// ObjectSyncer periodically makes applied objects durable, so that the logs can drop the entries
// that contain them.
//
// One sync of each whole file system serves all partitions, instead of an fsync per pack.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "base/thread_annotations.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/unsynced_partitions.h"
#include "cluster/disk/volumes.h"
#include "cluster/partition/partition.h"
#include "env/strand.h"

namespace quorate::cluster {

struct ObjectSyncerOptions {
  Volumes& volumes;  // The volumes to sync.
  std::chrono::nanoseconds interval = std::chrono::seconds(5);
  // A round begins at once when this many bytes were appended to the logs since the last round.
  std::size_t bytes = 64 << 20;
};

// Rounds run one at a time on a strand of the storage pool. NoteAppended() is safe from any thread.
class ObjectSyncer {
 public:
  // Returns the open partitions.
  using Partitions = std::function<std::vector<std::shared_ptr<Partition>>()>;

  // `env` and `closed` must outlive the ObjectSyncer.
  ObjectSyncer(ObjectSyncerOptions options, const NodeEnv& env, Partitions partitions,
               UnsyncedPartitions& closed);
  ~ObjectSyncer();

  ObjectSyncer(const ObjectSyncer&) = delete;
  ObjectSyncer& operator=(const ObjectSyncer&) = delete;

  // Begins to run rounds.
  void Start();

  void NoteAppended(std::size_t bytes);

  // Runs a round. Blocks, and must not be called on a thread of the pools.
  void SyncNow();

  // Must be called exactly once, after the last append, even if Start() was not called. Blocks, and
  // must not be called on a thread of the pools.
  void Stop();

 private:
  void ArmTimer() QUORATE_REQUIRES(*strand_);
  void Sync() QUORATE_REQUIRES(*strand_);

  const ObjectSyncerOptions options_;
  const NodeEnv env_;
  const Partitions partitions_;
  UnsyncedPartitions& closed_;
  env::Counter& rounds_;
  const std::unique_ptr<env::Strand> strand_;

  std::atomic<std::size_t> appended_bytes_{0};  // The bytes appended since the last round.
  std::atomic<bool> round_posted_{false};       // True if NoteAppended() has posted a round.
  std::unique_ptr<env::Timer> timer_ QUORATE_GUARDED_BY(*strand_);
  bool stopping_ QUORATE_GUARDED_BY(*strand_) = false;
};

}  // namespace quorate::cluster
