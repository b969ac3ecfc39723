// PackStream writes the pack of a PackPlan, piece by piece.
//
// Within a run it copies the stored bytes unchanged, except for the distance to a base that has moved.
// It compares each entry with its CRC-32 each time, because the bytes may be read from the disk again.
// Used by one thread at a time.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_indexing.h"
#include "objects/fetch_source.h"
#include "objects/internal/fetch/fetch_items.h"
#include "objects/internal/fetch/form_encoder.h"
#include "objects/internal/fetch/pack_plan.h"

namespace quorate::objects::internal {

// A larger entry is checked while it is written. Checking it before would read it from the disk twice.
inline constexpr std::uint64_t kCheckedEntryBytesMax = 16 << 20;

class PackStream {
 public:
  // `source` and `index` must outlive the stream. If `index` is not null, it gets the written entries, and the plan
  // must have no runs.
  PackStream(git::ObjectFormat format, FetchSource& source, FetchItems items, PackPlan plan,
             bool offset_deltas, git::PackIndexEntries* index = nullptr);

  // Returns the next piece of the pack, like FetchAnswer::Next(). The result is valid until the next call.
  Result<std::string_view> Next(std::size_t bytes);
  bool done() const { return done_; }

 private:
  // From `first` on, the offset of an item that is written in order is its address plus `shift`.
  struct Stretch {
    Item first;
    std::uint64_t shift;
  };

  // RunningCrc accumulates the CRC-32 of an entry that is checked while it is written.
  struct RunningCrc {
    Item item;
    std::uint32_t expected;
    std::uint32_t so_far;
  };

  Status Write(std::size_t bytes);
  Status BeginEntries(std::size_t bytes);
  std::uint32_t TakeUnchanged(const PackPlan::Step& run, std::size_t bytes);
  Status BeginEntry(const PackPlan::Step& step);
  void WriteHead(Item item, Item base, PackedForm form);
  std::optional<PackedForm> FindStored(Item item) const;
  bool MayCopy(Item item, const PackedForm& stored);
  void NoteOffset(const PackPlan::Step& step);
  std::uint64_t OffsetOf(Item item) const;
  std::uint64_t AddressOf(Item item) const;
  std::uint64_t offset() const { return written_ + piece_.size(); }

  DamageWatch* const damage_;  // May be null.
  const FetchItems items_;
  PackPlan plan_;  // The plan has only the steps that are left.
  const bool offset_deltas_;
  git::PackIndexEntries* const index_;
  git::PackIndexEntry* indexed_ = nullptr;  // The element of index_ that describes current_.
  FormEncoder encoder_;
  git::PackHasher hasher_;

  std::vector<Stretch> stretches_;
  // The offsets in the new pack of the items that were not written in order.
  absl::flat_hash_map<Item, std::uint64_t> offsets_;
  // The items of the run from this one on have kept their stored distances from each other.
  Item unmoved_ = 0;
  PackedForm current_;  // The entry that is being written. Its stream has the bytes that are left.
  std::optional<RunningCrc> running_;  // The CRC-32 of current_, if it is checked on the fly.
  std::uint64_t written_ = 0;          // The bytes of the pack that precede piece_.
  std::string piece_;
  bool done_ = false;
};

}  // namespace quorate::objects::internal
