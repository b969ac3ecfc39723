// How the bytes of an LFS file leave an LfsStore.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "git/object/lfs_pointer.h"
#include "objects/internal/common/lfs_part.h"
#include "objects/lfs_store.h"

namespace quorate::objects {
namespace {

// Removing either too early costs only another copy.
constexpr std::chrono::hours kLfsEntryAwaitedFor(1);
constexpr std::chrono::minutes kLfsCopyContinuedWithin(10);

}  // namespace

void LfsStore::Drop(Lsn lsn, const Sha256Digest& id) {
  const MutexLock lock(mutex_);
  if (Watch& watch = watched_[id]; watch.entry <= lsn) {  // Otherwise a later entry adds it again.
    watch.entry = lsn;
    watch.dropped = true;
    watch.awaited = false;
  }
}

void LfsStore::DiscardUnfinished() {
  std::map<Sha256Digest, Unfinished> discarded;  // Removed without the mutex.
  const MutexLock lock(mutex_);
  discarded.swap(unfinished_);
}

bool LfsStore::needs_sweep() const {
  const MutexLock lock(mutex_);
  return !listed_ || !watched_.empty() || !unfinished_.empty();
}

bool LfsStore::has_dropped() const {
  const MutexLock lock(mutex_);
  return !listed_ ||
         std::ranges::any_of(watched_, [](const auto& one) { return one.second.dropped; });
}

bool LfsStore::awaits_removal() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(watched_, [](const auto& one) { return one.second.dropped; });
}

Status LfsStore::Sweep(const LfsSweep& sweep) {
  ExpireUnfinished(sweep.now);
  QUORATE_TRY(WatchAll(sweep));
  bool synced = false;
  for (const Sha256Digest& id : ListUnused(sweep)) {
    const bool recorded = QUORATE_TRY(sweep.is_recorded(id));
    if (!recorded && !IsDue(id, sweep)) {
      continue;
    }
    if (!recorded && !std::exchange(synced, true)) {
      QUORATE_TRY(sweep.sync_state());
    }
    QUORATE_TRY(Settle(id, recorded, sweep));
  }
  return Ok();
}

// Finds the files that an earlier opening has left without a record, or has not shared.
Status LfsStore::WatchAll(const LfsSweep& sweep) {
  {
    const MutexLock lock(mutex_);
    if (listed_) {
      return Ok();
    }
  }
  const std::string top = root_ + "/lfs/";
  const std::vector<std::string> folders =
      files_.Exists(top) ? QUORATE_TRY(files_.List(top)) : std::vector<std::string>();
  for (const std::string& folder : folders) {
    if (folder.size() != 2) {
      continue;
    }
    for (const std::string& name : QUORATE_TRY(files_.List(top + folder))) {
      const auto id = git::ParseLfsId(name);
      if (!id) {
        continue;
      }
      const bool recorded = QUORATE_TRY(sweep.is_recorded(*id));
      const MutexLock lock(mutex_);
      if (recorded) {
        unshared_.insert(*id);
      } else {
        watched_.try_emplace(*id, Watch{.dropped = true});
      }
    }
  }
  const MutexLock lock(mutex_);
  listed_ = true;
  return Ok();
}

void LfsStore::ExpireUnfinished(std::chrono::nanoseconds now) {
  std::vector<std::unique_ptr<Part>> expired;  // Removed without the mutex.
  const MutexLock lock(mutex_);
  for (auto at = unfinished_.begin(); at != unfinished_.end();) {
    Unfinished& copy = at->second;
    copy.idle_since = copy.idle_since.value_or(now);
    if (now - *copy.idle_since < kLfsCopyContinuedWithin) {
      ++at;
    } else {
      expired.push_back(std::move(copy.part));
      at = unfinished_.erase(at);
    }
  }
}

std::vector<Sha256Digest> LfsStore::ListUnused(const LfsSweep& sweep) {
  std::vector<Sha256Digest> unused;
  const MutexLock lock(mutex_);
  for (auto& [id, watch] : watched_) {
    watch.awaited_since = watch.awaited_since.value_or(sweep.now);
    if (!watch.IsInUse(sweep.settled)) {
      unused.push_back(id);
    }
  }
  return unused;
}

bool LfsStore::IsDue(const Sha256Digest& id, const LfsSweep& sweep) const {
  const MutexLock lock(mutex_);
  const Watch& watch = watched_.at(id);
  const bool awaited =
      watch.awaited && sweep.now - watch.awaited_since.value_or(sweep.now) < kLfsEntryAwaitedFor;
  return !awaited && holds_.use_count() == 1;
}

// Looks again under the mutex: an upload or an entry may have come since.
Status LfsStore::Settle(const Sha256Digest& id, bool recorded, const LfsSweep& sweep) {
  const MutexLock lock(mutex_);
  if (watched_.at(id).IsInUse(sweep.settled)) {
    return Ok();
  }
  if (!recorded) {
    QUORATE_TRY(files_.RemoveAll(MarkOfLoss(id)));
    QUORATE_TRY(files_.RemoveAll(PathOf(id)));
    unshared_.erase(id);
  } else if (watched_.at(id).arrived) {
    unshared_.insert(id);
  }
  watched_.erase(id);
  return Ok();
}

}  // namespace quorate::objects
