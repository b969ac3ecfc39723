// A KeyWatch reports how some keys of the meta partition differ between two snapshots of this node. Its cost depends on the
// changes, and not on the number of keys.
//
// It keeps the updates in memory until its reader takes them. Beyond a bound it drops them, and the reader must read all
// keys again. Both classes are safe from any thread.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "txn/key_update.h"

namespace quorate::cluster {

// The two values of a changed key, which always differ. A value is nullopt if the key does not
// exist.
struct KeyDifference {
  std::optional<std::string> before{};
  std::optional<std::string> after{};

  friend bool operator==(const KeyDifference&, const KeyDifference&) = default;
};
using KeyDifferences = std::map<std::string, KeyDifference>;

// Adds a later change. A key that has its first value again leaves `differences`.
void AddDifference(KeyDifferences& differences, const std::string& key, KeyDifference later);

class KeyWatch {
 public:
  using Filter = bool (*)(std::string_view key);
  static constexpr std::size_t kBytesMax = 32 << 20;

  // The watch receives the entries after `missed`.
  KeyWatch(Filter filter, Lsn missed) : filter_(filter), missed_(missed) {}

  // Returns the differences between the snapshot of the last call and the snapshot at `lsn`.
  // Returns nullopt if they are unknown, as at the first call.
  std::optional<KeyDifferences> AdvanceTo(Lsn lsn);

 private:
  friend class KeyWatches;
  void Add(Lsn lsn, const std::vector<txn::KeyUpdate>& updates);

  const Filter filter_;
  Mutex mutex_;
  Lsn missed_ QUORATE_GUARDED_BY(mutex_);
  std::optional<Lsn> read_ QUORATE_GUARDED_BY(mutex_);
  std::deque<std::pair<Lsn, txn::KeyUpdate>> updates_ QUORATE_GUARDED_BY(mutex_);
  std::size_t bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
};

// The watches of one node.
class KeyWatches {
 public:
  // The watch ends with its last owner, which may outlive this object.
  std::shared_ptr<KeyWatch> Watch(KeyWatch::Filter filter);
  // Receives txn::TransactionManagerDeps::on_keys of the meta partition.
  void OnKeys(Lsn lsn, const std::vector<txn::KeyUpdate>& updates);

 private:
  // This mutex is locked before the mutex of a watch.
  Mutex mutex_;
  Lsn newest_ QUORATE_GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<KeyWatch>> watches_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
