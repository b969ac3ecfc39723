#include "kv/internal/wal_check.h"

#include <fmt/format.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <vector>

#include "kv/internal/rocksdb_settings.h"
#include "kv/internal/wal_validator.h"

namespace quorate::kv::internal {

namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kCheckedBytesMax = 64 << 20;

struct Wal {
  std::uint64_t number;
  std::string file;
  std::uint64_t bytes;
};

// The files that are not empty, oldest first.
Result<std::vector<Wal>> ListWals(const std::string& path) {
  std::vector<Wal> wals;
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    std::uint64_t number = 0;
    const auto parsed = std::from_chars(name.data(), name.data() + name.size(), number);
    if (parsed.ec != std::errc() || std::string_view(parsed.ptr) != ".log") {
      continue;
    }
    const std::uint64_t bytes = it->file_size(error);
    if (!error && bytes > 0) {
      wals.push_back({.number = number, .file = it->path().string(), .bytes = bytes});
    }
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return Error(Code::kInternal, fmt::format("list {}: {}", path, error.message()));
  }
  std::ranges::sort(wals, {}, &Wal::number);
  return wals;
}

// Keeps only the newest files, which are to be read.
void DropOldest(std::vector<Wal>& wals) {
  std::uint64_t bytes = 0;
  auto oldest = wals.end();
  while (oldest != wals.begin() &&
         (oldest == wals.end() || bytes + std::prev(oldest)->bytes <= kCheckedBytesMax)) {
    --oldest;
    bytes += oldest->bytes;
  }
  wals.erase(wals.begin(), oldest);
}

Result<WalVerdict> Validate(const Wal& wal, WalValidator validator) {
  std::ifstream file(wal.file, std::ios::binary);
  std::string block(kWalBlockBytes, '\0');
  while (file) {
    file.read(block.data(), static_cast<std::streamsize>(block.size()));
    validator.Add(std::string_view(block).substr(0, static_cast<std::size_t>(file.gcount())));
  }
  if (!file.eof()) {
    return Error(Code::kInternal, fmt::format("read {}", wal.file));
  }
  return validator.Finish();
}

std::string ReadIdentity(const std::string& path) {
  std::string identity;
  std::getline(std::ifstream(path + "/IDENTITY"), identity);
  return identity;
}

Error Damaged(const Wal& wal, const WalVerdict& verdict) {
  return Error(
      Code::kCorruption,
      fmt::format("log file {} is corrupt: the record at byte {} {}", wal.file, verdict.good_bytes,
                  verdict.end == WalEnd::kChanged
                      ? "changed after it was written"
                      : "is not complete, although later ones were confirmed"));
}

}  // namespace

Result<std::optional<TornWal>> CheckWals(const std::string& path) {
  const SyncMarker marker(ReadIdentity(path));
  std::vector<Wal> wals = QUORATE_TRY(ListWals(path));
  DropOldest(wals);
  WalVerdict verdict;
  for (const Wal& wal : wals) {
    verdict = QUORATE_TRY(Validate(wal, WalValidator(marker, verdict.next_sequence)));
    // An older file was synced to its end before the next one got a record.
    const bool newest = &wal == &wals.back();
    if (verdict.end == WalEnd::kTorn && newest) {
      return std::optional<TornWal>({.file = wal.file,
                                     .number = wal.number,
                                     .bytes = wal.bytes,
                                     .good_bytes = verdict.good_bytes,
                                     .next_sequence = verdict.next_sequence.value_or(0)});
    }
    if (verdict.end != WalEnd::kIntact) {
      return Damaged(wal, verdict);
    }
  }
  return std::optional<TornWal>();
}

Status CutWal(const TornWal& torn) {
  const std::string doing = fmt::format("cut {}", torn.file);
  std::unique_ptr<rocksdb::WritableFile> file;
  rocksdb::Env* const env = rocksdb::Env::Default();
  QUORATE_TRY(FromRocksDb(env->ReopenWritableFile(torn.file, &file, {}), doing));
  QUORATE_TRY(FromRocksDb(file->Truncate(torn.good_bytes), doing));
  QUORATE_TRY(FromRocksDb(file->Fsync(), doing));
  return FromRocksDb(file->Close(), doing);
}

}  // namespace quorate::kv::internal
