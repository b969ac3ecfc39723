#include "kv/internal/rocksdb_settings.h"

#include <fmt/format.h>
#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/write_buffer_manager.h>

#include <algorithm>
#include <array>
#include <cstdarg>
#include <cstdio>
#include <functional>
#include <string>
#include <string_view>

namespace quorate::kv::internal {

namespace {

// Few shards: a shard with space for few blocks would evict them while other shards have free space.
constexpr int kCacheShardBits = 3;

class BackgroundErrors final : public rocksdb::EventListener {
 public:
  BackgroundErrors(const RocksDbOptions& options, env::Logger& logger)
      : on_damage_(options.on_damage), logger_(logger) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    logger_.Fail("store: background work failed",
                 {{"reason", static_cast<std::uint64_t>(reason)}, {"error", error->ToString()}});
    if (error->IsCorruption()) {
      on_damage_(FromRocksDb(*error, "compact the store").error());
    }
  }

 private:
  const std::function<void(const Error&)> on_damage_;
  env::Logger& logger_;
};

// Receives RocksDB's warnings and errors. Without a logger RocksDB writes a file LOG. Debian's
// build has assertions and aborts the process when the disk is full at the second line.
class Messages final : public rocksdb::Logger {
 public:
  explicit Messages(env::Logger& logger)
      : rocksdb::Logger(rocksdb::InfoLogLevel::WARN_LEVEL), logger_(logger) {}

  using rocksdb::Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    std::array<char, 1000> text{};
    std::vsnprintf(text.data(), text.size(), format, arguments);
    const std::string_view message(text.data());
    logger_.Warn("store: message from RocksDB",
                 {{"message", message.substr(0, message.find_last_not_of('\n') + 1)}});
  }

 private:
  env::Logger& logger_;
};

rocksdb::DBOptions MakeDbOptions(const RocksDbOptions& options, env::Logger& logger) {
  rocksdb::DBOptions db;
  db.create_if_missing = !options.read_only;
  db.create_missing_column_families = !options.read_only;
  db.paranoid_checks = !options.read_only || !options.accept_damaged_tables;
  // RocksDB gets a log that is whole (kv/internal/wal_check.h), or one that an operator accepts.
  db.wal_recovery_mode = options.accept_damaged_wal
                             ? rocksdb::WALRecoveryMode::kPointInTimeRecovery
                             : rocksdb::WALRecoveryMode::kAbsoluteConsistency;
  // Detects log files that disappeared or lost their end after they were synced and closed. Without it
  // RocksDB removes them from the manifest, and aborts if it may only read.
  db.track_and_verify_wals_in_manifest = !options.accept_damaged_wal || options.read_only;
  db.manual_wal_flush = false;
  db.max_total_wal_size = options.wal_bytes_max;
  db.max_bgerror_resume_count = 0;  // A failed write is final until the process starts again.
  db.max_open_files = options.open_files_max;
  db.max_background_jobs = 2;
  // Two threads write nearly everything: the log writer and GroupWriter, each for many callers.
  // What they could still share is not worth waking a thread or spinning.
  db.allow_concurrent_memtable_write = false;
  db.enable_write_thread_adaptive_yield = false;
  // The memtables take one batch while the next is written and synced; the order is the same.
  db.enable_pipelined_write = true;
  db.bytes_per_sync = 1 << 20;  // Spreads the writes of table files, which delay the log's syncs.
  db.write_buffer_manager =
      std::make_shared<rocksdb::WriteBufferManager>(options.write_buffers_bytes_max);
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;
  db.info_log = std::make_shared<Messages>(logger);
  db.max_manifest_file_size = std::uint64_t{64} << 20;  // Each start reads it.
  db.listeners.push_back(std::make_shared<BackgroundErrors>(options, logger));
  return db;
}

rocksdb::BlockBasedTableOptions MakeTableOptions(std::shared_ptr<rocksdb::Cache> cache) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = std::move(cache);
  table.block_size = 16 << 10;
  table.cache_index_and_filter_blocks = true;  // Otherwise their memory grows with the store.
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  // Partitioned, so that a look-up fetches one part. The filter of a whole table can be larger than
  // a shard of the cache; RocksDB would then read it from the disk for every key.
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.partition_filters = true;  // Where there are filters.
  table.metadata_block_size = 8 << 10;
  table.pin_top_level_index_and_filter = true;
  table.format_version = 5;
  return table;
}

// Entries are written once, seldom read, and deleted from the front by range. Filters would gain
// nothing, nor would compression, because most of the data are packs. Compaction removes files that
// hold only deleted entries after a day at the latest.
rocksdb::ColumnFamilyOptions MakeLogFamily(const RocksDbOptions& options,
                                           rocksdb::BlockBasedTableOptions table) {
  constexpr std::uint64_t kDaySeconds = 86'400;
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = options.log_write_buffer_bytes;
  family.max_write_buffer_number = 3;
  family.compression = rocksdb::kNoCompression;
  family.target_file_size_base = 16 << 20;
  family.max_bytes_for_level_base = 64 << 20;
  family.num_levels = 4;
  family.periodic_compaction_seconds = kDaySeconds;
  table.block_size = 32 << 10;
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return family;
}

// A few small records for each partition, overwritten often.
rocksdb::ColumnFamilyOptions MakeRaftFamily(const RocksDbOptions& options,
                                            const rocksdb::BlockBasedTableOptions& table) {
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = options.raft_write_buffer_bytes;
  family.compression = rocksdb::kNoCompression;
  family.num_levels = 3;
  family.target_file_size_base = 4 << 20;
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return family;
}

// References and the other data that transactions read: point lookups and short iterations.
rocksdb::ColumnFamilyOptions MakeStateFamily(const RocksDbOptions& options,
                                             rocksdb::BlockBasedTableOptions table) {
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = options.state_write_buffer_bytes;
  family.compression = rocksdb::kLZ4Compression;
  family.level_compaction_dynamic_level_bytes = true;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return family;
}

}  // namespace

RocksDbSettings MakeSettings(const RocksDbOptions& options, FirstFailure& failure,
                             env::Logger& logger) {
  RocksDbSettings settings;
  settings.block_cache = rocksdb::NewLRUCache(options.block_cache_bytes_max, kCacheShardBits);
  const rocksdb::BlockBasedTableOptions table = MakeTableOptions(settings.block_cache);
  settings.db = MakeDbOptions(options, logger);
  settings.wal_switch = std::make_shared<SyncAtWalSwitch>(failure);
  settings.db.listeners.push_back(settings.wal_switch);
  settings.families = {
      {rocksdb::kDefaultColumnFamilyName, MakeRaftFamily(options, table)},
      {"log", MakeLogFamily(options, table)},
      {"raft", MakeRaftFamily(options, table)},
      {"state", MakeStateFamily(options, table)},
  };
  for (rocksdb::ColumnFamilyDescriptor& family : settings.families) {
    if (family.name != "log" && family.name != "state") {
      continue;  // A rarely written family is not worth the memory of a hint.
    }
    // A log's keys begin with their partition, a state's with partition and kind.
    const std::size_t prefix_bytes = family.name == "log" ? 8 : 9;
    settings.insert_hints.push_back(std::make_shared<InsertHints>(prefix_bytes));
    family.options.memtable_insert_with_hint_prefix_extractor = settings.insert_hints.back();
  }
  return settings;
}

Status FromRocksDb(const rocksdb::Status& status, std::string_view doing) {
  if (status.ok()) {
    return Ok();
  }
  Code code = Code::kInternal;
  if (status.IsNoSpace()) {
    code = Code::kResourceExhausted;
  } else if (status.IsCorruption()) {
    code = Code::kCorruption;
  }
  std::string text = status.ToString();
  std::ranges::replace(text, '\n', ' ');  // RocksDB lists missing tables on lines of their own.
  return Error(code, fmt::format("{}: {}", doing, text));
}

}  // namespace quorate::kv::internal
