// WalValidator reads one file of the write-ahead log and decides how it ends: whole, torn by a power
// cut, or damaged.
//
// The first place without a good record decides. If a record there changed after it was written,
// the file is damaged. If a record is incomplete, either the power failed while it was written, or
// the disk lost a part that a sync had covered. The sync markers of later records distinguish the
// two (kv/internal/sync_marker.h). docs/decisions/0003-wal-recovery.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/internal/sync_marker.h"
#include "kv/internal/wal_format.h"

namespace quorate::kv::internal {

enum class WalEnd : std::uint8_t {
  kIntact,   // Every record is good.
  kTorn,     // No sync had confirmed what follows the good records.
  kChanged,  // A record changed after it was written.
  kLost,     // A part that a sync had confirmed is missing.
};

struct WalVerdict {
  WalEnd end = WalEnd::kIntact;
  std::uint64_t good_bytes = 0;  // Up to the end of the last record before the first bad place.
  // The sequence number after that record, if there is one in this file or before it.
  std::optional<std::uint64_t> next_sequence{};
};

class WalValidator {
 public:
  // `marker` outlives it. `next_sequence`: from the verdict on the previous file.
  WalValidator(const SyncMarker& marker, std::optional<std::uint64_t> next_sequence)
      : marker_(marker) {
    verdict_.next_sequence = next_sequence;
  }

  // Takes the next block; only the last one may have fewer than kWalBlockBytes.
  void Add(std::string_view block);
  WalVerdict Finish();

 private:
  std::string_view ReadGoodRecords(std::string_view block);
  void TakeGoodRecord(std::uint64_t end);
  void SearchForRecords(std::string_view block, std::string_view rest);
  bool MayBeRecord(std::string_view block, std::string_view rest) const;
  void TakeRecordBehind();

  const SyncMarker& marker_;
  WalVerdict verdict_;
  RecordReader record_;
  std::uint64_t read_ = 0;  // Bytes in the blocks before the current one.
  bool marked_ = false;     // A record of this file has a marker, so all have.

  // About the good records after the first bad place:
  std::optional<std::uint64_t> first_behind_;  // The sequence number of the first.
  std::uint64_t synced_ = 0;                   // The highest number in their markers.
};

}  // namespace quorate::kv::internal
