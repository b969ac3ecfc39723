// RepackEntries: each object of some packs once, in the forms that those packs have. A delta is preferred.
//
// It borrows the mapped files. Used by one thread at a time, and calls block.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/posix/mapped_file.h"
#include "objects/internal/fetch/fetch_items.h"
#include "objects/internal/files/pack_files.h"
#include "objects/stored_object.h"

namespace quorate::objects::internal {

struct StoreContext;

struct RepackEntries {
  // What the writer of a pack has done to find deltas.
  enum class Search : std::uint8_t {
    kNone,    // A flush.
    kInside,  // A client has compared the objects of its push with each other.
    kDone,
  };
  struct Source {
    std::unique_ptr<env::MappedFile> index;
    std::unique_ptr<env::MappedFile> pack;
    Search search = Search::kDone;
  };
  static constexpr std::uint32_t kNoSource = 0xffffffff;

  // Compares each entry of up to 16 MiB with its CRC-32, because the types of other objects follow from its head.
  // REQUIRES: the checksums of the indexes were verified. kCorruption, kCancelled.
  static Result<RepackEntries> Read(StoreContext& context, const std::vector<PackFile>& packs,
                                    const std::stop_token& cancelled);

  // Also adds the object, if it is new.
  Item Offer(const git::ObjectId& id, git::ObjectType type, PackedForm form, std::uint32_t source);
  Search SearchOf(Item item) const {
    return source_of[item] == kNoSource ? Search::kDone : sources[source_of[item]].search;
  }
  // Whether the disk has delivered all pages so far.
  bool are_readable() const;

  std::vector<Source> sources{};
  FetchItems items{nullptr};
  std::vector<std::optional<PackedForm>> forms{};      // By item. None is empty.
  std::vector<std::uint32_t> source_of{};              // By item. The least searched of several.
  absl::flat_hash_map<Item, PackedForm> also_whole{};  // For items whose form is a delta.
};

}  // namespace quorate::objects::internal
