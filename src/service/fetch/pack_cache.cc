#include "service/fetch/pack_cache.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::service {
namespace {

constexpr std::chrono::seconds kSweepPeriod{5};

}  // namespace

Result<std::shared_ptr<PackCache>> PackCache::Open(PackCacheOptions options, SpoolDiskDeps disk,
                                                   env::Timers& timers, env::Counter& hits,
                                                   env::Counter& misses) {
  QUORATE_TRY(disk.files.RemoveAll(options.directory));
  QUORATE_TRY(disk.files.CreateDirectories(options.directory));
  return std::shared_ptr<PackCache>(
      new PackCache(std::move(options), std::move(disk), timers, hits, misses));
}

PackCache::PackCache(PackCacheOptions options, SpoolDiskDeps disk, env::Timers& timers,
                     env::Counter& hits, env::Counter& misses)
    : options_(std::move(options)),
      disk_(std::make_shared<SpoolDisk>(options_.directory, options_.bytes_max, disk)),
      timers_(timers),
      hits_(hits),
      misses_(misses),
      strand_(disk.pool.NewStrand()) {
}

PackCache::Place PackCache::Join(const std::string& key, net::Client& client) {
  std::shared_ptr<PackSpool> unfit;
  for (;;) {
    Found found = FindOrInsert(key, unfit);
    if (std::unique_ptr<PackSpool::Reader> reader = found.spool->Join(client)) {
      (found.is_new ? misses_ : hits_).Add();
      return {.reader = std::move(reader), .to_fill = found.is_new ? found.spool : nullptr};
    }
    unfit = std::move(found.spool);
  }
}

PackCache::Found PackCache::FindOrInsert(const std::string& key,
                                         const std::shared_ptr<PackSpool>& unfit) {
  std::shared_ptr<PackSpool> replaced;  // Destroyed without the lock.
  const MutexLock lock(mutex_);
  if (const auto known = by_key_.find(key); known != by_key_.end()) {
    const Entries::iterator entry = known->second;
    entries_.splice(entries_.begin(), entries_, entry);
    if (entry->spool != unfit) {
      return {.spool = entry->spool, .is_new = false};
    }
    replaced = std::move(entry->spool);
    by_key_.erase(known);
    entries_.erase(entry);
  }
  auto spool = std::make_shared<PackSpool>(disk_, options_.answer_bytes_max);
  entries_.push_front({key, spool, disk_->clock().Monotonic()});
  by_key_.emplace(key, entries_.begin());
  if (timer_ == nullptr) {
    SweepLater();
  }
  return {.spool = std::move(spool), .is_new = true};
}

bool PackCache::Reserve() {
  while (!disk_->Reserve()) {
    if (!RemoveUnused()) {
      return false;
    }
  }
  return true;
}

bool PackCache::RemoveUnused() {
  std::shared_ptr<PackSpool> removed;  // Destroyed without the lock.
  const MutexLock lock(mutex_);
  // Other owners get their reference from this list, and only under the lock.
  const auto unused =
      std::ranges::find_if(entries_.rbegin(), entries_.rend(),
                           [](const Entry& entry) { return entry.spool.use_count() == 1; });
  if (unused == entries_.rend()) {
    return false;
  }
  removed = std::move(unused->spool);
  by_key_.erase(unused->key);
  entries_.erase(std::next(unused).base());
  return true;
}

void PackCache::ForgetAll() {
  Entries old;  // Destroyed without the lock.
  const MutexLock lock(mutex_);
  by_key_.clear();
  old.swap(entries_);
}

void PackCache::Forget(const std::shared_ptr<PackSpool>& spool) {
  const MutexLock lock(mutex_);
  const auto entry = std::ranges::find(entries_, spool, &Entry::spool);
  if (entry != entries_.end()) {
    by_key_.erase(entry->key);
    entries_.erase(entry);
  }
}

void PackCache::SweepLater() {
  timer_ = timers_.After(kSweepPeriod, *strand_, [weak = weak_from_this()] {
    if (const std::shared_ptr<PackCache> self = weak.lock()) {
      self->Sweep();
    }
  });
}

void PackCache::Sweep() {
  while ((disk_->is_resting() || !disk_->LeavesSpace()) && RemoveUnused()) {
  }
  std::vector<std::shared_ptr<PackSpool>> old;  // Destroyed without the lock.
  const MutexLock lock(mutex_);
  const std::chrono::nanoseconds oldest = disk_->clock().Monotonic() - options_.age_max;
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    if (entry->made_at > oldest) {
      ++entry;
      continue;
    }
    old.push_back(std::move(entry->spool));
    by_key_.erase(entry->key);
    entry = entries_.erase(entry);
  }
  timer_ = nullptr;
  if (!entries_.empty()) {
    SweepLater();
  }
}

}  // namespace quorate::service
