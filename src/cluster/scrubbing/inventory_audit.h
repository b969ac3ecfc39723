// InventoryAudit compares the files of all replicas of this node with their inventories: after each start, and then daily
// or with each pass of scrubbing. It reads no pack for that, and wakes no group.
//
// It opens only a replica that differs, has a damaged derived index, or has no verified inventory yet. The open replica
// reports its damage itself (Finding).
//
// Continue() and ExamineNext() are each for one thread at a time, and block. The rest is safe from any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <stop_token>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/common/repository.h"
#include "cluster/disk/data_directory.h"
#include "cluster/repositories/repositories.h"

namespace quorate::cluster {

// Checks the connectivity of the replica, and marks its inventory as verified. Fails like
// objects::ObjectStore::CheckConnectivity().
Status VerifyInventory(Repository& repository, const std::stop_token& cancelled);

class InventoryAudit {
 public:
  // All references outlive it.
  struct Deps {
    const NodeEnv& env;
    const DataDirectory& data;
    const kv::Store& store;
    Repositories& repositories;
    std::chrono::microseconds scrub_interval;
    // Returns the replicas in use.
    std::function<std::vector<StorageId>()> list_replicas;
    std::function<bool(StorageId storage_id)> is_in_use;
  };

  explicit InventoryAudit(Deps deps) : deps_(std::move(deps)) {}

  // Once a second. Compares some more replicas, if a pass is due or under way.
  void Continue();
  void Enqueue(StorageId storage_id);
  // Once a second. May take minutes.
  Status ExamineNext(const std::stop_token& cancelled);

  // How many replicas wait for ExamineNext().
  std::size_t waiting() const;

 private:
  Status Examine(StorageId storage_id, const std::stop_token& cancelled);

  const Deps deps_;
  // Used by Continue().
  std::vector<StorageId> left_;
  std::chrono::nanoseconds next_pass_{0};

  mutable Mutex mutex_;
  std::map<StorageId, std::chrono::nanoseconds> due_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
