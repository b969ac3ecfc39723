// PackCopies counts the voters that have taken the packs of one transaction.
//
// The present leader must be among them, because it would otherwise copy the packs while the
// transaction waits. A former leader need not be among them: it may have handed over because its
// disk hangs.
//
// Safe from any thread.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"

namespace quorate::cluster {

class PackCopies {
 public:
  // `needed` of the voters in `asked` must take the packs. `done` runs once, inside one of the calls below.
  PackCopies(const std::vector<ReplicaId>& asked, std::size_t needed, Callback<Status> done);

  // Must be called right after construction, and then at each tick of the group. `leader` is 0 if
  // it is unknown. Returns whether `done` has run.
  bool Tick(ReplicaId leader);
  void Answered(ReplicaId voter, const Status& taken);

 private:
  bool FinishIfDecided();

  Mutex mutex_;
  std::set<ReplicaId> awaited_ QUORATE_GUARDED_BY(mutex_);
  std::map<ReplicaId, Status> failed_ QUORATE_GUARDED_BY(mutex_);
  std::size_t needed_ QUORATE_GUARDED_BY(mutex_);
  ReplicaId leader_ QUORATE_GUARDED_BY(mutex_);
  int leaderless_ticks_ QUORATE_GUARDED_BY(mutex_) = 0;
  Callback<Status> done_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
