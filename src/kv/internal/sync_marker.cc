#include "kv/internal/sync_marker.h"

#include "base/bytes.h"
#include "base/crc32c.h"

namespace quorate::kv::internal {

namespace {

constexpr std::size_t kSyncedBytes = 8;
// The last byte of a batch must not be zero: a sector that holds only the end of a batch would look
// as if it had never been written (kv/internal/wal_tear.h).
constexpr char kMarkerVersion = 1;

}  // namespace

SyncMarker::SyncMarker(std::string_view identity)
    : store_([identity] {
        std::string store;
        AppendBigEndian32(store, Crc32c(identity));
        return store;
      }()) {
}

std::string SyncMarker::Encode(std::uint64_t synced) const {
  std::string marker = store_;
  AppendBigEndian64(marker, synced);
  marker += kMarkerVersion;
  return marker;
}

std::optional<std::uint64_t> SyncMarker::Find(std::string_view record) const {
  // RocksDB writes a type (3) and a size before the marker.
  const std::string begin = std::string{'\x03', static_cast<char>(store_.size() + 9)} + store_;
  const std::size_t bytes = begin.size() + kSyncedBytes + 1;
  if (record.size() < bytes || record.back() != kMarkerVersion) {
    return std::nullopt;
  }
  const std::string_view marker = record.substr(record.size() - bytes);
  return marker.starts_with(begin) ? std::optional(ReadBigEndian64(marker.substr(begin.size())))
                                   : std::nullopt;
}

}  // namespace quorate::kv::internal
