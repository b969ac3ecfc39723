// BitmapIndex lists the objects of a multi-pack index in the order of their packs, and reads Git's reachability
// bitmaps.
//
// The rank of an object is its position in that order, and its bit in a bitmap. The index keeps 29 bytes for each
// object, including the facts that earlier fetches have learned from its pack entry.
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
  // BaseOf() returns these values in place of the rank of a base.
  static constexpr Rank kWhole = 0xffffffff;
  static constexpr Rank kUnusable = 0xfffffffe;

  struct PackBytes {
    std::string_view index;
    std::string_view data;
  };
  // Notes caches facts about an object for later fetches, because computing them means following its chain of deltas.
  struct Notes {
    std::atomic<std::uint8_t> size_bits{0};  // The bit width of the object's size, or 0 if unknown.
    // Unpacking the object needs too little memory to count against a fetch's limit.
    std::atomic<bool> is_cheap{false};
  };

  // Builds the index from the multi-pack index `file` and its `packs`. Returns null unless the index of each pack
  // confirms what `file` records about that pack. Also returns null if an entry has 4 GiB or more.
  static std::unique_ptr<BitmapIndex> Build(git::ObjectFormat format, git::MultiPackFile file,
                                            std::string_view bitmaps,
                                            const std::vector<PackBytes>& packs);

  std::uint32_t count() const { return file_.names().count(); }
  // Returns the memory of the index, including the file of the bitmaps.
  std::uint64_t memory_bytes() const { return memory_bytes_; }
  // Returns a number that is unique in the process.
  std::uint64_t serial() const { return serial_; }

  std::optional<Rank> Find(const git::ObjectId& id) const;
  const git::BitSet& OfType(git::ObjectType type) const { return bitmaps_.OfType(type); }

  // The following functions require rank < count().
  git::ObjectId IdOf(Rank rank) const;
  git::ObjectType TypeOf(Rank rank) const;
  std::optional<git::BitSet> FindReachable(Rank rank) const;
  Notes& NotesOf(Rank rank) const { return entries_[rank].notes; }

  // Returns the object's whole entry in its pack.
  std::string_view BytesOf(Rank rank) const { return {entries_[rank].begin, entries_[rank].size}; }
  // Parses the object's entry. In the result, `stream_at` counts from the beginning of the entry.
  Result<git::PackEntry> ParseEntry(Rank rank) const;
  // Returns the rank of the stored delta's base, kWhole if the entry is no delta, or kUnusable if the entry is damaged.
  Rank BaseOf(Rank rank) const {
    const Rank base = entries_[rank].base.load(std::memory_order_acquire);
    return base == kUnread ? ReadBase(rank) : base;
  }
  // Returns whether the entry names its base by the distance to BytesOf(base). Call it after BaseOf().
  bool HasDistance(Rank rank) const {
    return entries_[rank].has_distance.load(std::memory_order_relaxed);
  }
  // Returns the CRC-32 of BytesOf(rank), as the index of the object's pack records it.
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
    std::string_view body;  // The bytes of the pack without its checksum.
    Rank first = 0;
    Rank end = 0;
    // Maps the offsets of the entries whose object another pack supplies to that object's rank.
    absl::flat_hash_map<std::uint64_t, Rank> duplicates{};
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
  std::vector<Rank> ranks_;     // The rank of each position in file_.
  std::vector<Entry> entries_;  // The entry of each rank.
  std::vector<Pack> packs_;     // The packs that supply an object, ordered by rank.
};

}  // namespace quorate::objects::internal
