#include "cluster/disk/leftover_sweep.h"

namespace quorate::cluster {

void LeftoverSweep::LeaveAlone(StorageId storage_id) {
  const MutexLock lock(mutex_);
  left_.erase(storage_id);
}

void LeftoverSweep::Continue(std::size_t partitions_max) {
  for (std::size_t visited = 0; visited < partitions_max; ++visited) {
    const MutexLock lock(mutex_);
    if (left_.empty()) {
      return;
    }
    const auto next = left_.begin();
    // If it fails, the leftovers go when the repository is opened.
    static_cast<void>(files_.RemoveAll(find_root_(*next) + "/incoming"));
    left_.erase(next);
  }
}

}  // namespace quorate::cluster
