#include "service/fetch/ref_cache.h"

#include <algorithm>

namespace quorate::service {

RefCache::Answer RefCache::FindCurrent(const std::string& key, Lsn at) {
  const MutexLock lock(mutex_);
  const auto found = by_key_.find(key);
  return found != by_key_.end() && found->second->version.read_at >= at ? Use(found->second)
                                                                        : nullptr;
}

Result<RefCache::Answer> RefCache::GetOrRender(const std::string& key, Version version,
                                               const Render& render) {
  const std::string flight = key + "@" + std::to_string(version.changed.value);
  Answer former;
  {
    MutexLock lock(mutex_);
    for (;;) {
      const auto found = by_key_.find(key);
      if (found != by_key_.end() && found->second->version.changed == version.changed) {
        Lsn& read_at = found->second->version.read_at;
        read_at = std::max(read_at, version.read_at);
        return Use(found->second);
      }
      if (rendering_.insert(flight).second) {
        former = found == by_key_.end() ? nullptr : found->second->answer;
        break;
      }
      // Another thread renders this answer. Then look again: it may have failed, or its result may
      // not have been kept.
      rendered_.Wait(mutex_);
    }
  }
  misses_.Add();
  Result<Answer> answer = render(former.get());

  const MutexLock lock(mutex_);
  rendering_.erase(flight);
  rendered_.NotifyAll();
  if (answer) {
    Insert(key, version, *answer);
  }
  return answer;
}

RefCache::Answer RefCache::Use(Entries::iterator entry) {
  entries_.splice(entries_.begin(), entries_, entry);
  hits_.Add();
  return entry->answer;
}

void RefCache::Insert(const std::string& key, Version version, const Answer& answer) {
  const auto found = by_key_.find(key);
  if (found != by_key_.end()) {
    if (found->second->version.changed > version.changed) {
      return;  // Another thread rendered from a newer snapshot.
    }
    Erase(found->second);
  }
  const std::size_t size = key.size() + answer->weight();
  if (size > bytes_max_) {
    return;
  }
  bytes_ += size;
  entries_.push_front({key, version, answer});
  by_key_.emplace(key, entries_.begin());
  while (bytes_ > bytes_max_) {
    Erase(std::prev(entries_.end()));
  }
}

void RefCache::Erase(Entries::iterator entry) {
  bytes_ -= entry->key.size() + entry->answer->weight();
  by_key_.erase(entry->key);
  entries_.erase(entry);
}

std::size_t RefCache::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

}  // namespace quorate::service
