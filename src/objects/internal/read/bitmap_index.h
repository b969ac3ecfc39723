// BitmapIndex: the objects of a multi-pack index in the order of their packs, with Git's reachability bitmaps.
//
// The rank of an object is its place in that order, and its bit in a bitmap. The index keeps 29
// bytes for each object, among them what earlier fetches have learned from its entry.
//
// It borrows the bytes of all files and never reads beyond them. Safe from any thread.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "git/pack/bitmap_file.h"
#include "git/pack/multi_pack_file.h"
#include "git/pack/pack_format.h"

namespace quorate::objects::internal {

class BitmapIndex {
 public:
  using Rank = std::uint32_t;
  // In place of the rank of a base.
  static constexpr Rank kWhole = 0xffffffff;
  static constexpr Rank kUnusable = 0xfffffffe;

  struct PackBytes {
    std::string_view index;
    std::string_view data;
  };
  // What fetches note about an object, because finding it out follows the chain of deltas.
  struct Notes {
    std::atomic<std::uint8_t> size_bits{0};  // The bit width of its size. 0: unknown.
    std::atomic<bool> is_cheap{false};       // Unpacking it needs no memory worth a charge.
  };

  // `packs` are those of `file`. Returns null unless the index of each pack confirms what `file`
  // records about that pack. Also if an entry has 4 GiB or more.
  static std::unique_ptr<BitmapIndex> Build(git::ObjectFormat format, git::MultiPackFile file,
                                            std::string_view bitmaps,
                                            const std::vector<PackBytes>& packs);

  std::uint32_t count() const { return file_.names().count(); }
  std::uint64_t memory_bytes() const { return memory_bytes_; }  // With the file of the bitmaps.
  std::uint64_t serial() const { return serial_; }              // Unique in the process.

  std::optional<Rank> Find(const git::ObjectId& id) const;
  const git::BitSet& OfType(git::ObjectType type) const { return bitmaps_.OfType(type); }

  // These require rank < count().
  git::ObjectId IdOf(Rank rank) const;
  git::ObjectType TypeOf(Rank rank) const;
  std::optional<git::BitSet> FindReachable(Rank rank) const;
  Notes& NotesOf(Rank rank) const { return entries_[rank].notes; }

  // The whole entry in its pack.
  std::string_view BytesOf(Rank rank) const { return {entries_[rank].begin, entries_[rank].size}; }
  // `stream_at` counts from the beginning of the entry.
  Result<git::PackEntry> ParseEntry(Rank rank) const;
  // The base of the stored delta, kWhole, or kUnusable for a damaged entry.
  Rank BaseOf(Rank rank) const {
    const Rank base = entries_[rank].base.load(std::memory_order_acquire);
    return base == kUnread ? ReadBase(rank) : base;
  }
  // After BaseOf(): whether the entry names its base by the distance to BytesOf(base).
  bool HasDistance(Rank rank) const {
    return entries_[rank].has_distance.load(std::memory_order_relaxed);
  }
  // Of BytesOf(), as the index of its pack has it.
  std::uint32_t CrcOf(Rank rank) const { return entries_[rank].crc; }

 private:
  static constexpr Rank kUnread = 0xfffffffd;

  struct Entry {
    const char* begin = nullptr;
    std::uint32_t size = 0;
    std::uint32_t crc = 0;
    mutable std::atomic<Rank> base{kUnread};
    mutable std::atomic<bool> has_distance{false};
    mutable Notes notes;
  };
  struct Pack {
    std::string_view body;  // Without the checksum.
    Rank first = 0;
    Rank end = 0;
    absl::flat_hash_map<std::uint64_t, Rank>
        duplicates{};  // By offset: entries whose object another pack supplies.
  };

  BitmapIndex(git::ObjectFormat format, git::MultiPackFile file, git::BitmapFile bitmaps);

  bool ReadOrder();
  bool AddPack(std::uint32_t number, const PackBytes& bytes);
  bool SetSizes(const Pack& pack);
  const Pack& PackOf(Rank rank) const;
  Rank RankFrom(const Pack& pack, std::uint64_t offset) const;
  Rank ReadBase(Rank rank) const;

  const git::ObjectFormat format_;
  const git::MultiPackFile file_;
  const git::BitmapFile bitmaps_;
  std::uint64_t serial_ = 0;
  std::uint64_t memory_bytes_ = 0;
  std::vector<Rank> ranks_;     // By position in file_.
  std::vector<Entry> entries_;  // By rank.
  std::vector<Pack> packs_;     // Those that supply an object, by rank.
};

}  // namespace quorate::objects::internal
