// Removes the bytes of deleted values from the files of a store.
//
// RocksDB keeps a deleted value while a snapshot can read it, and a replaced file while an iterator uses it. It may also
// return from a compaction before the files are gone.
#pragma once

#include <rocksdb/db.h>

#include <functional>
#include <vector>

#include "base/result.h"

namespace quorate::kv::internal {

// `write` is the store's way to write a batch. `wait` is called between two looks, and ends the call with its error.
Status EraseDeleted(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& families,
                    rocksdb::ColumnFamilyHandle& family,
                    const std::function<Status(rocksdb::WriteBatch&)>& write,
                    const std::function<Status()>& wait);

}  // namespace quorate::kv::internal
