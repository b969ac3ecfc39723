// SyncMarker records in each batch of the write-ahead log how far the log was synced before it.
//
// After a power cut it shows whether a sync had confirmed the records that are missing before a
// good one. RocksDB keeps the marker in the log only (WriteBatch::PutLogData) and ignores it when
// it replays the log. Bytes: docs/formats/data_directory.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::kv::internal {

class SyncMarker {
 public:
  // `identity` is the content of RocksDB's IDENTITY file, a random text. Clients do not know it, so
  // they cannot push bytes that look like a marker.
  explicit SyncMarker(std::string_view identity);

  // Returns the marker for the end of a batch. Every change with a sequence number up to `synced`
  // is durable.
  std::string Encode(std::uint64_t synced) const;

  // Returns the number in the marker at the end of `record`. nullopt: it has none, like a record of
  // a release without markers.
  std::optional<std::uint64_t> Find(std::string_view record) const;

 private:
  const std::string store_;
};

}  // namespace quorate::kv::internal
