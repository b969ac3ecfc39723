// The meta partition's records about the writers of an archive. WriterEpoch (write/writer_epoch.h) sets the keys, and every node obeys them.
//
//   archive/timeline/ID   the timeline of this cluster's manifests
//   contested/ID          the last time in which another server wrote there, too. The manifest copies it
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "archive/format/segment.h"
#include "base/result.h"
#include "txn/snapshot.h"

namespace quorate::archive {

struct WriterConflict {
  // A running server notices another one's manifest and reacts within this time.
  static constexpr std::chrono::seconds kSettlesIn{60};

  enum class State : std::uint8_t {
    kOpen,  // This cluster has taken the archive back. The other server may still write.
    kOver,
    kYielded,  // The other server was there first, and this cluster writes nothing.
  };
  State state = State::kOpen;
  // The other server wrote its files between these two times, in microseconds since 1970.
  std::int64_t from = 0;
  std::int64_t until = 0;

  // Returns whether the other server may have written this segment.
  bool Covers(const SegmentName& name) const {
    return from / 1'000'000 <= name.written && name.written <= until / 1'000'000;
  }
  // Returns the error that the status shows, or Ok once the conflict is over.
  Status Describe() const;

  std::string Encode() const;
  static std::optional<WriterConflict> Decode(std::string_view text);
  friend bool operator==(const WriterConflict&, const WriterConflict&) = default;
};

std::string TimelineKeyOf(const std::string& archive);
std::string TimelineBegunKeyOf(const std::string& archive);
std::string WriterConflictKeyOf(const std::string& archive);

struct Writers {
  std::optional<std::uint32_t> timeline{};  // An old cluster has no such record.
  std::optional<WriterConflict> writer_conflict{};
  // The time since 1970 at which the timeline displaced another one, or 0 if it did not.
  std::chrono::microseconds timeline_begun{};

  bool Has(WriterConflict::State state) const {
    return writer_conflict && writer_conflict->state == state;
  }
  // Returns true if no writer conflict is known, or it ended long enough ago for the repositories
  // to have been compared again.
  bool IsSettled(std::chrono::microseconds now_unix) const;
};
// Reads the keys above. Blocks on the store.
Result<Writers> ReadWriters(const txn::Snapshot& meta, const std::string& archive);

}  // namespace quorate::archive
