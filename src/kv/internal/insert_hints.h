// InsertHints tells RocksDB which keys are inserted next to each other. The memtable then searches
// a key's place near the last key with the same prefix, and not from its top. A log grows at one
// end for each partition, and an apply writes next to the previous one.
//
// RocksDB 7.8 keeps one hint for both keys and range deletes with the same prefix, although it
// stores them in two lists. A hint of one list corrupts memory when it is used in the other.
// Therefore keys that end with a zero byte have no hint, and every range delete begins at such a
// key (DeleteRange() below). No key has a hint before Start(), because the log that is replayed at
// an opening may have range deletes that begin at other keys.
//
// A hint takes about 250 bytes for each prefix in each memtable. Safe from any thread.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <cstddef>
#include <string_view>

#include "base/result.h"

namespace quorate::kv::internal {

class InsertHints final : public rocksdb::SliceTransform {
 public:
  // Keys belong together that have their first `prefix_bytes` in common; shorter ones have no hint.
  explicit InsertHints(std::size_t prefix_bytes) : prefix_bytes_(prefix_bytes) {}

  // The store is open.
  void Start() { started_ = true; }

  const char* Name() const override { return "quorate.InsertHints"; }
  bool InDomain(const rocksdb::Slice& key) const override {
    return started_.load(std::memory_order_relaxed) && key.size() >= prefix_bytes_ &&
           key[key.size() - 1] != '\0';
  }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override {
    return {key.data(), prefix_bytes_};
  }

 private:
  const std::size_t prefix_bytes_;
  std::atomic<bool> started_{false};
};

// Deletes [first, last): `first` on its own, then a range that begins with the next key, `first`
// plus a zero byte.
rocksdb::Status DeleteRange(rocksdb::ColumnFamilyHandle* family, std::string_view first,
                            std::string_view last, rocksdb::WriteBatch& batch);

}  // namespace quorate::kv::internal
