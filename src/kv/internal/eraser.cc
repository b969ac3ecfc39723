#include "kv/internal/eraser.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "kv/internal/rocksdb_settings.h"

namespace quorate::kv::internal {
namespace {

namespace fs = std::filesystem;

bool IsReadBefore(rocksdb::DB& db, std::uint64_t sequence) {
  std::uint64_t oldest = 0;  // Stays so if there is no snapshot.
  db.GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest);
  return oldest != 0 && oldest < sequence;
}

// Of the write-ahead log that gets the next batch. RocksDB may replace it in this moment.
std::optional<std::uint64_t> CurrentLog(rocksdb::DB& db) {
  std::unique_ptr<rocksdb::LogFile> log;
  return db.GetCurrentWalFile(&log).ok() ? std::optional(log->LogNumber()) : std::nullopt;
}

// RocksDB's own tables and write-ahead logs have names like 000123.sst and 000124.log.
std::optional<std::uint64_t> NumberOf(const fs::path& file) {
  const std::string stem = file.stem();
  std::uint64_t number = 0;
  const char* const end = stem.data() + stem.size();
  const bool is_number = std::from_chars(stem.data(), end, number).ptr == end;
  return is_number && (file.extension() == ".sst" || file.extension() == ".log")
             ? std::optional(number)
             : std::nullopt;
}

Result<std::vector<fs::path>> ListFiles(const std::string& directory) {
  std::vector<fs::path> files;
  std::error_code failed;
  for (auto it = fs::directory_iterator(directory, failed);
       !failed && it != fs::directory_iterator(); it.increment(failed)) {
    if (NumberOf(it->path())) {
      files.push_back(it->path());
    }
  }
  return failed ? Result<std::vector<fs::path>>(
                      Error(Code::kInternal, "list " + directory + ": " + failed.message()))
                : std::move(files);
}

bool IsLog(const fs::path& file) {
  return file.extension() == ".log";
}

// Those of `files` that are still there although the store needs them no more. Of the logs, only those up to `last_log`
// count: a later one may wait for a flush.
std::vector<fs::path> Leftovers(rocksdb::DB& db, std::vector<fs::path> files,
                                std::uint64_t last_log) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db.GetLiveFilesMetaData(&tables);
  const std::optional<std::uint64_t> current_log = CurrentLog(db);
  const auto is_needed = [&](const fs::path& file) {
    if (IsLog(file)) {
      return *NumberOf(file) > last_log || *NumberOf(file) == current_log;
    }
    return std::ranges::any_of(
        tables, [&](const auto& table) { return table.relative_filename == file.filename(); });
  };
  std::erase_if(files, [&](const fs::path& file) {
    std::error_code ignored;
    return is_needed(file) || !fs::exists(file, ignored);
  });
  return files;
}

// Families are flushed one by one. A family holds a log if it got a batch meanwhile, or if its flush was running when the
// next log began. In the second case it is empty, and only a new log releases the old one. RocksDB begins one only for a
// family that has changed, so we delete a key of its own family, which has none.
Status ReleaseLogs(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& families,
                   const std::function<Status(rocksdb::WriteBatch&)>& write) {
  rocksdb::WriteBatch change;
  QUORATE_TRY(FromRocksDb(change.Delete(db.DefaultColumnFamily(), "none"), "encode a batch"));
  QUORATE_TRY(write(change));
  return FromRocksDb(db.Flush({}, families), "flush");
}

// If a Get() was the last user of a replaced table, RocksDB leaves the file until its next flush. It has no call that only
// deletes obsolete files, but does so when deletions are enabled again.
Status DeleteObsoleteFiles(rocksdb::DB& db) {
  QUORATE_TRY(FromRocksDb(db.DisableFileDeletions(), "delete obsolete files"));
#if ROCKSDB_MAJOR >= 9
  return FromRocksDb(db.EnableFileDeletions(), "delete obsolete files");
#else
  return FromRocksDb(db.EnableFileDeletions(/*force=*/false), "delete obsolete files");
#endif
}

}  // namespace

Status EraseDeleted(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& families,
                    rocksdb::ColumnFamilyHandle& family,
                    const std::function<Status(rocksdb::WriteBatch&)>& write,
                    const std::function<Status()>& wait) {
  const std::uint64_t now = db.GetLatestSequenceNumber();
  while (IsReadBefore(db, now)) {
    QUORATE_TRY(wait());
  }
  std::optional<std::uint64_t> last_log = CurrentLog(db);
  while (!last_log) {
    QUORATE_TRY(wait());
    last_log = CurrentLog(db);
  }
  // The write-ahead log has the values, too, until everything in memory is in tables.
  QUORATE_TRY(FromRocksDb(db.Flush({}, families), "flush"));
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  QUORATE_TRY(FromRocksDb(db.CompactRange(options, &family, nullptr, nullptr), "compact"));
  const std::vector<fs::path> files = QUORATE_TRY(ListFiles(db.GetName()));
  while (!Leftovers(db, files, *last_log).empty()) {
    QUORATE_TRY(wait());
    QUORATE_TRY(DeleteObsoleteFiles(db));
    if (std::ranges::any_of(Leftovers(db, files, *last_log), IsLog)) {
      QUORATE_TRY(ReleaseLogs(db, families, write));
    }
  }
  return Ok();
}

}  // namespace quorate::kv::internal
