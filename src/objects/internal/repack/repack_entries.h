// RepackEntries lists each object of some packs once, in the forms in which those packs store it. It prefers a delta to
// a whole object.
//
// It borrows the mapped files. Used by one thread at a time, and calls block.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <vector>

#include "base/result.h"
#include "env/posix/mapped_file.h"
#include "objects/internal/fetch/fetch_items.h"
#include "objects/internal/files/pack_files.h"
#include "objects/stored_object.h"

namespace quorate::objects::internal {

struct StoreContext;

struct RepackEntries {
  // Search states how thoroughly the writer of a pack has searched for deltas.
  enum class Search : std::uint8_t {
    kNone,    // A flush wrote the pack, and searched for no deltas.
    kInside,  // A client has compared the objects of its push with each other.
    kDone,
  };
  struct Source {
    std::unique_ptr<env::MappedFile> index;
    std::unique_ptr<env::MappedFile> pack;
    Search search = Search::kDone;
  };
  static constexpr std::uint32_t kNoSource = 0xffffffff;

  // Reads the entries of `packs`. Compares each entry of up to 16 MiB with its CRC-32, because the types of other
  // objects follow from its head. Fails with kCorruption or kCancelled. REQUIRES: the checksums of the indexes were
  // verified.
  static Result<RepackEntries> Read(StoreContext& context, const std::vector<PackFile>& packs,
                                    const std::stop_token& cancelled);

  // Offers one more stored form of an object, and returns the object's item. Adds the object if it is new.
  Item Offer(const git::ObjectId& id, git::ObjectType type, PackedForm form, std::uint32_t source);
  Search SearchOf(Item item) const {
    return source_of[item] == kNoSource ? Search::kDone : sources[source_of[item]].search;
  }
  // Returns whether the disk has delivered all mapped pages that were read so far.
  bool are_readable() const;

  std::vector<Source> sources{};
  FetchItems items{nullptr};
  // The chosen form of each item. No element is nullopt.
  std::vector<std::optional<PackedForm>> forms{};
  // The position in `sources` of each item's pack. If several packs have the item, it is the one that was searched
  // least.
  std::vector<std::uint32_t> source_of{};
  // The whole forms that also exist for items whose chosen form is a delta.
  absl::flat_hash_map<Item, PackedForm> also_whole{};
};

}  // namespace quorate::objects::internal
