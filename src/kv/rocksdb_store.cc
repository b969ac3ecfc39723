#include "kv/rocksdb_store.h"

#include <absl/base/dynamic_annotations.h>
#include <fmt/format.h>
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/write_batch.h>
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>  // Newer releases of RocksDB define Cache here.
#endif

#include <array>
#include <atomic>
#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include "base/check.h"
#include "kv/internal/eraser.h"
#include "kv/internal/insert_hints.h"
#include "kv/internal/replay_end.h"
#include "kv/internal/rocksdb_settings.h"
#include "kv/internal/sync_marker.h"
#include "kv/internal/wal_check.h"
#include "kv/internal/wal_format.h"

namespace quorate::kv {

using internal::FromRocksDb;

namespace {

rocksdb::Slice ToSlice(std::string_view text) {
  return {text.data(), text.size()};
}
std::string_view FromSlice(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

// Hides the reads and writes of this thread from ThreadSanitizer. RocksDB merges the batches of
// concurrent writers in a std::string that they pass on with atomics. RocksDB is not instrumented,
// and libstdc++ does the copying, so no suppression could distinguish it from our own strings.
rocksdb::Status WriteTo(rocksdb::DB& db, const rocksdb::WriteOptions& options,
                        rocksdb::WriteBatch& batch) {
  ABSL_ANNOTATE_IGNORE_READS_AND_WRITES_BEGIN();
  rocksdb::Status written = db.Write(options, &batch);
  ABSL_ANNOTATE_IGNORE_READS_AND_WRITES_END();
  return written;
}

using OnDamage = std::function<void(const Error&)>;

Status ReportFailedRead(Status read, const OnDamage& on_damage) {
  if (!read) {
    on_damage(read.error());
  }
  return read;
}

class RocksDbIterator final : public Iterator {
 public:
  RocksDbIterator(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                  const rocksdb::Snapshot* snapshot, std::string_view lower, std::string_view upper,
                  const OnDamage& on_damage)
      : on_damage_(on_damage), upper_(upper), upper_slice_(upper_) {
    rocksdb::ReadOptions read;
    read.snapshot = snapshot;
    read.iterate_upper_bound = &upper_slice_;
    it_.reset(db.NewIterator(read, family));
    if (lower < upper) {
      it_->Seek(ToSlice(lower));
    }
  }

  bool Valid() const override { return it_->Valid(); }
  void Next() override {
    QUORATE_CHECK(it_->Valid());
    it_->Next();
  }
  void Seek(std::string_view key) override {
    if (it_->Valid() && it_->key().compare(ToSlice(key)) < 0) {
      it_->Seek(ToSlice(key));
    }
  }
  std::string_view key() const override {
    QUORATE_CHECK(it_->Valid());
    return FromSlice(it_->key());
  }
  std::string_view value() const override {
    QUORATE_CHECK(it_->Valid());
    return FromSlice(it_->value());
  }
  Status status() const override {
    return ReportFailedRead(FromRocksDb(it_->status(), "walk the store"), on_damage_);
  }

 private:
  const OnDamage& on_damage_;
  const std::string upper_;
  const rocksdb::Slice upper_slice_;  // The iterator points at it.
  std::unique_ptr<rocksdb::Iterator> it_;
};

rocksdb::Status AddChange(const WriteBatch::Change& change, rocksdb::ColumnFamilyHandle* family,
                          rocksdb::WriteBatch& batch) {
  switch (change.kind) {
    case WriteBatch::Kind::kPut:
      return batch.Put(family, change.key, change.value);
    case WriteBatch::Kind::kDelete:
      return batch.Delete(family, change.key);
    case WriteBatch::Kind::kDeleteRange:
      return internal::DeleteRange(family, change.key, change.value, batch);
  }
  return rocksdb::Status::InvalidArgument("unknown kind of change");
}

Error OpenError(const rocksdb::Status& status, const std::string& path) {
  const std::string text = status.ToString();
  const std::string doing = fmt::format("open store {}", path);
  if (status.IsIOError() && (text.contains("lock ") || text.contains("/LOCK"))) {
    return Error(Code::kAlreadyExists,
                 fmt::format("{}: another process uses this data directory ({})", doing, text));
  }
  return FromRocksDb(status, doing).error();
}

// Holds RocksDB's own lock on a store.
class StoreLock {
 public:
  explicit StoreLock(const std::string& path)
      : status_(rocksdb::Env::Default()->LockFile(path + "/LOCK", &lock_)) {}
  ~StoreLock() {
    if (status_.ok()) {
      rocksdb::Env::Default()->UnlockFile(lock_).PermitUncheckedError();
    }
  }
  StoreLock(const StoreLock&) = delete;
  StoreLock& operator=(const StoreLock&) = delete;

  const rocksdb::Status& status() const { return status_; }

 private:
  rocksdb::FileLock* lock_ = nullptr;
  const rocksdb::Status status_;
};

// Cuts off the end of the log that a power cut tore, so that RocksDB finds only good records.
// Returns whether there was such an end. kCorruption: the log has other damage.
Result<bool> RepairLog(const std::string& path, env::Logger& logger) {
  std::error_code ignored;
  if (!std::filesystem::exists(path + "/CURRENT", ignored)) {
    return false;  // A new store.
  }
  const StoreLock lock(path);  // The log of a running process can look torn.
  if (!lock.status().ok()) {
    return OpenError(lock.status(), path);
  }
  const std::optional<internal::TornWal> torn = QUORATE_TRY(internal::CheckWals(path));
  if (torn) {
    logger.Warn("store: dropped what was being written when the power went",
                {{"file", torn->file},
                 {"bytes", torn->bytes - torn->good_bytes},
                 {"good_bytes", torn->good_bytes}});
    QUORATE_TRY(internal::CutWal(*torn));
  }
  return torn.has_value();
}

}  // namespace

bool IsAboutWal(std::string_view message) {
  return message.starts_with("log file ") || message.contains(" WAL ");
}

struct RocksDbStore::Impl {
  Impl(const RocksDbOptions& options, env::Logger& logger)
      : read_only(options.read_only),
        range_deletes_max(options.range_deletes_max),
        on_damage(options.on_damage),
        failure(options.on_fatal, logger) {}
  ~Impl() {
    for (rocksdb::ColumnFamilyHandle* handle : handles) {
      db->DestroyColumnFamilyHandle(handle);
    }
  }

  rocksdb::Status Open(const std::string& path, const RocksDbOptions& options,
                       env::Logger& logger) {
    internal::RocksDbSettings settings = internal::MakeSettings(options, failure, logger);
    if (replay_end) {
      settings.db.wal_filter = &*replay_end;
      settings.db.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
    }
    rocksdb::DB* opened = nullptr;
    rocksdb::Status status =
        options.read_only
            ? rocksdb::DB::OpenForReadOnly(settings.db, path, settings.families, &handles, &opened)
            : rocksdb::DB::Open(settings.db, path, settings.families, &handles, &opened);
    db.reset(opened);
    wal_switch = std::move(settings.wal_switch);
    std::string identity;
    if (status.ok() && db->GetDbIdentity(identity).ok()) {
      marker.emplace(identity);
      wal_switch->Attach(*db);
      for (const auto& hints : settings.insert_hints) {
        hints->Start();
      }
    }
    block_cache = std::move(settings.block_cache);
    return status;
  }

  rocksdb::ColumnFamilyHandle* handle(Family family) const {
    return handles[static_cast<std::size_t>(family) + 1];  // After RocksDB's own family.
  }

  Result<std::optional<std::string>> Get(Family family, std::string_view key,
                                         const rocksdb::Snapshot* snapshot) const {
    rocksdb::ReadOptions read;
    read.snapshot = snapshot;
    std::string value;
    const rocksdb::Status status = db->Get(read, handle(family), ToSlice(key), &value);
    if (status.IsNotFound()) {
      return std::optional<std::string>();
    }
    QUORATE_TRY(ReportFailedRead(FromRocksDb(status, "read the store"), on_damage));
    return std::optional(std::move(value));
  }

  Status Write(const WriteBatch& batch, WriteOptions options) {
    constexpr std::size_t kOverhead = 16;  // Of each change, of the marker, of the batch.
    rocksdb::WriteBatch encoded(batch.bytes() + (batch.changes().size() + 2) * kOverhead);
    for (const WriteBatch::Change& change : batch.changes()) {
      QUORATE_TRY(FromRocksDb(AddChange(change, handle(change.family), encoded), "encode a batch"));
    }
    QUORATE_TRY(WriteEncoded(encoded, options));
    for (const WriteBatch::Change& change : batch.changes()) {
      if (change.kind == WriteBatch::Kind::kDeleteRange) {
        NoteRangeDelete(change.family);
      }
    }
    return Ok();
  }

  // Does not wait for the flush. A second one beside a running one could stall writes, so a later call begins it.
  void NoteRangeDelete(Family family) {
    std::atomic<std::uint32_t>& count = range_deletes.at(static_cast<std::size_t>(family));
    std::uint64_t flushing = 0;
    if (++count < range_deletes_max ||
        !db->GetIntProperty(handle(family), rocksdb::DB::Properties::kNumImmutableMemTable,
                            &flushing) ||
        flushing > 0 || count.exchange(0) < range_deletes_max) {
      return;
    }
    rocksdb::FlushOptions flush;
    flush.wait = false;
    flush.allow_write_stall = true;  // Otherwise this call may wait for a compaction.
    db->Flush(flush, handle(family)).PermitUncheckedError();  // The next write meets the error.
  }

  // Refuses every write after a failure, even if RocksDB would accept it.
  Status WriteEncoded(rocksdb::WriteBatch& encoded, WriteOptions options) {
    if (failure.happened()) {
      return Error(Code::kInternal, "write the store: a write failed before");
    }
    QUORATE_TRY(FromRocksDb(encoded.PutLogData(marker->Encode(synced)), "encode a batch"));
    rocksdb::WriteOptions write;
    write.sync = options.sync;
    QUORATE_TRY(FromRocksDb(WriteTo(*db, write, encoded), "write the store"));
    if (options.sync) {
      NoteSynced(internal::SequenceAfterBatch(encoded.Data()) - 1);  // RocksDB filled it in.
    }
    // RocksDB writes a batch even if the sync of the previous log file failed.
    return failure.happened() ? Error(Code::kInternal, "write the store: a sync failed") : Ok();
  }

  Status ReportFailedWrite(Status written) {
    if (!written) {
      failure.Report(written.error());
    }
    return written;
  }

  void NoteSynced(std::uint64_t sequence) {
    std::uint64_t before = synced;
    while (before < sequence && !synced.compare_exchange_weak(before, sequence)) {
    }
  }

  const bool read_only;
  const std::uint32_t range_deletes_max;
  const OnDamage on_damage;
  bool was_torn = false;
  internal::FirstFailure failure;
  std::optional<internal::ReplayEnd> replay_end;  // Of a torn log that is only read.
  std::optional<internal::SyncMarker> marker;
  std::atomic<std::uint64_t> synced{0};  // The sequence number that finished syncs have reached.
  std::array<std::atomic<std::uint32_t>, kFamilies>
      range_deletes{};                                    // Since NoteRangeDelete() flushed.
  std::shared_ptr<internal::SyncAtWalSwitch> wal_switch;  // The database calls it.
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::shared_ptr<rocksdb::Cache> block_cache;
};

class RocksDbStore::RocksDbSnapshot final : public Snapshot {
 public:
  explicit RocksDbSnapshot(Impl& impl)
      : impl_(impl), held_(impl.db.get()), snapshot_(held_.snapshot()) {}

  Result<std::optional<std::string>> Get(Family family, std::string_view key) const override {
    return impl_.Get(family, key, snapshot_);
  }
  std::unique_ptr<Iterator> NewIterator(Family family, std::string_view lower,
                                        std::string_view upper) const override {
    return std::make_unique<RocksDbIterator>(*impl_.db, impl_.handle(family), snapshot_, lower,
                                             upper, impl_.on_damage);
  }

 private:
  Impl& impl_;
  rocksdb::ManagedSnapshot held_;
  const rocksdb::Snapshot* const snapshot_;
};

Result<std::unique_ptr<RocksDbStore>> RocksDbStore::Open(const std::string& path,
                                                         const RocksDbOptions& options,
                                                         env::Logger& logger) {
  std::error_code ignored;
  if (options.read_only && !std::filesystem::exists(path + "/CURRENT", ignored)) {
    return Error(Code::kNotFound, fmt::format("no store in {}", path));
  }
  bool was_torn = false;
  if (!options.read_only) {
    if (options.accept_damaged_wal) {
      logger.Warn("store: opening whatever its log is like; what lies behind damage is lost",
                  {{"path", path}});
    } else {
      was_torn = QUORATE_TRY(RepairLog(path, logger));
    }
    std::filesystem::create_directory(path, ignored);  // RocksDB would warn about a missing folder.
  }
  auto impl = std::make_unique<Impl>(options, logger);
  impl->was_torn = was_torn;
  if (options.read_only && !options.accept_damaged_wal) {
    if (std::optional<internal::TornWal> torn = QUORATE_TRY(internal::CheckWals(path))) {
      impl->was_torn = true;
      impl->replay_end.emplace(*std::move(torn));
    }
  }
  const rocksdb::Status status = impl->Open(path, options, logger);
  if (!status.ok()) {
    return OpenError(status, path);
  }
  return std::unique_ptr<RocksDbStore>(new RocksDbStore(std::move(impl)));
}

RocksDbStore::RocksDbStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}

RocksDbStore::~RocksDbStore() = default;

Result<std::optional<std::string>> RocksDbStore::Get(Family family, std::string_view key) const {
  return impl_->Get(family, key, nullptr);
}

std::unique_ptr<Iterator> RocksDbStore::NewIterator(Family family, std::string_view lower,
                                                    std::string_view upper) const {
  return std::make_unique<RocksDbIterator>(*impl_->db, impl_->handle(family), nullptr, lower, upper,
                                           impl_->on_damage);
}

Status RocksDbStore::Write(WriteBatch batch, WriteOptions options) {
  if (impl_->read_only) {
    return Error(Code::kInternal, "write the store: it was opened to be read");
  }
  return impl_->ReportFailedWrite(impl_->Write(batch, options));
}

std::shared_ptr<const Snapshot> RocksDbStore::TakeSnapshot() const {
  return std::make_shared<RocksDbSnapshot>(*impl_);
}

Status RocksDbStore::EraseDeleted(Family family, const std::function<Status()>& wait) {
  const auto write = [this](rocksdb::WriteBatch& batch) {
    return impl_->ReportFailedWrite(impl_->WriteEncoded(batch, {}));
  };
  return internal::EraseDeleted(*impl_->db, impl_->handles, *impl_->handle(family), write, wait);
}

Status RocksDbStore::VerifyTables() const {
  return FromRocksDb(impl_->db->VerifyChecksum(), "verify the store");
}

bool RocksDbStore::was_torn() const {
  return impl_->was_torn;
}

std::uint64_t RocksDbStore::newest() const {
  return impl_->db->GetLatestSequenceNumber();
}

std::uint64_t RocksDbStore::synced() const {
  return impl_->synced;
}

std::uint64_t RocksDbStore::MemoryBytes() const {
  std::uint64_t bytes = impl_->block_cache->GetUsage();
  for (const char* property :
       {"rocksdb.cur-size-all-mem-tables", "rocksdb.estimate-table-readers-mem"}) {
    std::uint64_t value = 0;
    if (impl_->db->GetAggregatedIntProperty(property, &value)) {
      bytes += value;
    }
  }
  return bytes;
}

}  // namespace quorate::kv
