// The settings of RocksDB, and the translation of its statuses. Only for rocksdb_store.cc.
#pragma once

#include <rocksdb/db.h>

#include <memory>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kv/internal/insert_hints.h"
#include "kv/internal/wal_switch.h"
#include "kv/rocksdb_store.h"

namespace quorate::kv::internal {

struct RocksDbSettings {
  rocksdb::DBOptions db;
  // RocksDB's own "default" first (it must exist, and stays empty), then ours in the order of
  // Family.
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  std::shared_ptr<rocksdb::Cache> block_cache;
  std::shared_ptr<SyncAtWalSwitch> wal_switch;  // One of db.listeners. Attach() the database.
  std::vector<std::shared_ptr<InsertHints>> insert_hints;  // Start() them with the database.
};

// `failure` and `logger` outlive the database.
RocksDbSettings MakeSettings(const RocksDbOptions& options, FirstFailure& failure,
                             env::Logger& logger);

// Ok, or an error with the matching code whose message begins with `doing`.
Status FromRocksDb(const rocksdb::Status& status, std::string_view doing);

}  // namespace quorate::kv::internal
