// Holds lists the files for which this node may be about to commit the name of a copy. No copy of such a file is deleted.
//
// Safe from any thread. It must outlive its holds.
#pragma once

#include <memory>
#include <set>

#include "base/digest.h"
#include "base/mutex.h"

namespace quorate::offload {

using LfsIds = std::set<Sha256Digest>;

class Holds {
 public:
  std::shared_ptr<const void> Take(const Sha256Digest& id) {
    const MutexLock lock(mutex_);
    return {this, [this, held = held_.insert(id)](const void*) {
              const MutexLock releasing(mutex_);
              held_.erase(held);
            }};
  }
  LfsIds List() const {
    const MutexLock lock(mutex_);
    return {held_.begin(), held_.end()};
  }

 private:
  mutable Mutex mutex_;
  std::multiset<Sha256Digest> held_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::offload
