// LruMap is a map that evicts the least recently used values when their total weight exceeds a bound.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <iterator>
#include <list>
#include <optional>
#include <utility>

#include "base/mutex.h"

namespace quorate::objects {

// Safe from any thread.
template <class Key, class Value>
class LruMap {
 public:
  // The map accepts a value only if `values_min` values of its size would fit into `bytes_max`.
  explicit LruMap(std::size_t bytes_max, std::size_t values_min = 4)
      : bytes_max_(bytes_max), value_bytes_max_(bytes_max / values_min) {}

  std::optional<Value> Find(const Key& key) {
    const MutexLock lock(mutex_);
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) {
      return std::nullopt;
    }
    items_.splice(items_.begin(), items_, found->second);
    return found->second->value;
  }

  std::size_t bytes_max() const { return bytes_max_; }
  // Returns the weight of a value that points to `bytes` bytes, including the map's overhead.
  static std::size_t WeightOf(std::size_t bytes) { return bytes + 2 * sizeof(Item); }
  bool Takes(std::size_t bytes) const { return WeightOf(bytes) <= value_bytes_max_; }

  // `bytes` is the memory that the value points to. Ignores a value that would displace many others.
  void Insert(const Key& key, Value value, std::size_t bytes) {
    const MutexLock lock(mutex_);
    if (!Takes(bytes) || by_key_.contains(key)) {
      return;
    }
    bytes = WeightOf(bytes);
    items_.push_front({key, std::move(value), bytes});
    by_key_.emplace(key, items_.begin());
    for (bytes_ += bytes; bytes_ > bytes_max_; items_.pop_back()) {
      bytes_ -= items_.back().bytes;
      by_key_.erase(items_.back().key);
    }
  }

  void Erase(const Key& key) {
    const MutexLock lock(mutex_);
    if (const auto found = by_key_.find(key); found != by_key_.end()) {
      bytes_ -= found->second->bytes;
      items_.erase(found->second);
      by_key_.erase(found);
    }
  }

 private:
  struct Item {
    Key key;
    Value value;
    std::size_t bytes;
  };

  const std::size_t bytes_max_;
  const std::size_t value_bytes_max_;
  Mutex mutex_;
  std::list<Item> items_ QUORATE_GUARDED_BY(mutex_);  // The most recently used item is first.
  absl::flat_hash_map<Key, typename std::list<Item>::iterator> by_key_ QUORATE_GUARDED_BY(mutex_);
  std::size_t bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
};

}  // namespace quorate::objects
