// RocksDbStore: the Store of production, over RocksDB.
//
// One column family for each of ours, one write-ahead log for all of them. A synced Write() is one
// fdatasync of that log. Memory is bounded by the options, however much is stored.
//
// The first write or sync that fails ends the process, whichever thread asked for it
// (RocksDbOptions::on_fatal): a retry could report success for lost data. Errors of background work
// (flushes, compactions) are logged, and make the next Write() fail.
//
// Open() checks the write-ahead log. It drops the end that a power cut tore, and fails with
// kCorruption if a synced part has changed or is missing. If RocksDB begins a new file of the log,
// it first syncs the old one, even for a Write() without `sync`. Otherwise a crash could leave a
// hole between the two files. docs/decisions/0003-wal-recovery.md.
//
// Safe from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/logger.h"
#include "kv/store.h"
#include "kv/write_numbers.h"

namespace quorate::kv {

struct RocksDbOptions {
  // All memtables together, then those of each family. RocksDB flushes the oldest ones beyond that.
  std::size_t write_buffers_bytes_max = 48 << 20;
  std::size_t log_write_buffer_bytes = 16 << 20;
  std::size_t state_write_buffer_bytes = 16 << 20;
  std::size_t raft_write_buffer_bytes = 2 << 20;
  // Data, index and filter blocks in memory.
  std::size_t block_cache_bytes_max = 32 << 20;
  // Roughly the most that a restart must replay.
  std::uint64_t wal_bytes_max = 64 << 20;
  // A family is flushed after so many range deletes. After each one, the next read sorts all that the memtable has, into
  // memory that the limits above do not count.
  std::uint32_t range_deletes_max = 1000;
  int open_files_max = 256;
  // For `quorate inspect`: changes nothing on disk, takes no lock; every Write() fails. kNotFound
  // if there is no store.
  bool read_only = false;
  // Opens a damaged write-ahead log and loses everything after the damage. For a node that others can
  // replace, and for an operator who has no other copy.
  bool accept_damaged_wal = false;
  // With `read_only`: opens a store whose tables are missing or damaged. Only the reads that need them fail.
  bool accept_damaged_tables = false;
  // Called once, on the thread that met the first failed write or sync; every later Write() fails.
  // Unset: one line in the log, one on stderr, and exit status 1 without destructors. Tests set it.
  std::function<void(const Error&)> on_fatal{};
  // Called for each read that fails, and when a compaction meets damage. Any thread; must not use the store.
  std::function<void(const Error&)> on_damage = [](const Error&) {};
};

// Whether RocksDbStore::Open() has failed with this message for a reason that `accept_damaged_wal` overrides.
bool IsAboutWal(std::string_view message);

class RocksDbStore final : public Store, public WriteNumbers {
 public:
  // Creates the folder `path` if it does not exist. Its parent must exist. `logger` outlives the
  // store. Blocks.
  //   kAlreadyExists      another process uses it;
  //   kCorruption         damaged; the message says where;
  //   kResourceExhausted  the disk is full.
  static Result<std::unique_ptr<RocksDbStore>> Open(const std::string& path,
                                                    const RocksDbOptions& options,
                                                    env::Logger& logger);
  // REQUIRES: all snapshots and iterators are destroyed.
  ~RocksDbStore() override;

  RocksDbStore(const RocksDbStore&) = delete;
  RocksDbStore& operator=(const RocksDbStore&) = delete;

  Result<std::optional<std::string>> Get(Family family, std::string_view key) const override;
  std::unique_ptr<Iterator> NewIterator(Family family, std::string_view lower,
                                        std::string_view upper) const override;
  Status Write(WriteBatch batch, WriteOptions options) override;
  std::shared_ptr<const Snapshot> TakeSnapshot() const override;
  Status EraseDeleted(Family family, const std::function<Status()>& wait) override;
  // Reads all tables against their checksums. Blocks. kCorruption, kInternal.
  Status VerifyTables() const;
  // Whether Open() cut off the end of the log, which no sync had covered.
  bool was_torn() const;
  // RocksDB's sequence numbers.
  std::uint64_t newest() const override;
  std::uint64_t synced() const override;

  // Bytes in memory that RocksDB counts: memtables, cached blocks, table readers.
  std::uint64_t MemoryBytes() const;

 private:
  struct Impl;
  class RocksDbSnapshot;

  explicit RocksDbStore(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::kv
