// What the meta partition records about the writers of an archive. WriterEpoch (tenure.h) sets the keys, and every node obeys them.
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
  // In microseconds since 1970. The other server's files were written between the two.
  std::int64_t from = 0;
  std::int64_t until = 0;

  // Whether the other server may have written this segment.
  bool Covers(const SegmentName& name) const {
    return from / 1'000'000 <= name.written && name.written <= until / 1'000'000;
  }
  // For the status. Ok once it is over.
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
  std::chrono::microseconds timeline_begun{};  // Since 1970; 0: it has displaced no other.

  bool Has(WriterConflict::State state) const {
    return writer_conflict && writer_conflict->state == state;
  }
  // Whether no contest is known, or the repositories were compared once more after its end.
  bool IsSettled(std::chrono::microseconds now_unix) const;
};
// Blocks on the store.
Result<Writers> ReadWriters(const txn::Snapshot& meta, const std::string& archive);

}  // namespace quorate::archive
