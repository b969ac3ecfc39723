// LeftoverSweep removes what pushes were receiving when the node was killed.
//
// A store does this for itself when it is opened (objects::ObjectStore::Open()). The sweep is for the
// repositories that nobody opens. It visits a bounded number of them at a time, so that a start does
// not take longer with more repositories.
//
// Safe from any thread; calls may block on the disk.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "env/file_system.h"

namespace quorate::cluster {

inline constexpr std::size_t kSweptAtOnce = 1000;  // Partitions; a few milliseconds.

class LeftoverSweep {
 public:
  using FindRoot = std::function<std::string(StorageId)>;

  // `files` outlives it. None of `closed` has been opened yet.
  LeftoverSweep(env::FileSystem& files, FindRoot find_root, const std::vector<StorageId>& closed)
      : files_(files), find_root_(std::move(find_root)), left_(closed.begin(), closed.end()) {}

  LeftoverSweep(const LeftoverSweep&) = delete;
  LeftoverSweep& operator=(const LeftoverSweep&) = delete;

  // `storage_id` is about to be opened. The sweep does not touch it after this call.
  void LeaveAlone(StorageId storage_id);

  // Visits the next `partitions_max` partitions.
  void Continue(std::size_t partitions_max);

 private:
  env::FileSystem& files_;
  const FindRoot find_root_;
  Mutex mutex_;  // Guards left_, and is held while one partition is visited.
  std::set<StorageId> left_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
