// ObjectCache: the memory that all stores of a node share to avoid inflating and compressing again.
//
// It never decides whether an object exists. A reader looks here only after it has found the object
// in its own store. Safe from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "git/object/object_id.h"
#include "objects/lru_map.h"
#include "objects/stored_object.h"

namespace quorate::objects {

struct ObjectCache {
  struct Compressed {
    std::shared_ptr<const std::string> stream{};
    std::uint64_t size = 0;  // Of what it inflates to.
  };

  explicit ObjectCache(std::size_t bytes_max, std::size_t index_bytes_max = 16 << 20)
      : contents(bytes_max / 4),
        children(bytes_max / 12),
        forms(bytes_max - bytes_max / 3),
        indexes(index_bytes_max, /*values_min=*/1) {}

  // Trees, commits and delta bases, by the serial number of an open pack and the offset in it.
  LruMap<std::pair<std::uint64_t, std::uint64_t>, SharedObject> contents;
  // The ranks of a tree's entries, by the serial number of a BitmapIndex and the rank of the tree.
  LruMap<std::pair<std::uint64_t, std::uint32_t>, std::shared_ptr<const std::vector<std::uint32_t>>>
      children;
  // What fetches had to compress, by the object and the base of the delta. A whole object is its own
  // base. A null stream means that a delta on this base does not pay.
  LruMap<std::pair<git::ObjectId, git::ObjectId>, Compressed> forms;
  // Keeps the BitmapIndex of a store between fetches, by its BitmapLoader and 0. A ForkMemory has null and a number.
  using IndexKey = std::pair<const void*, std::uint64_t>;
  LruMap<IndexKey, std::shared_ptr<const void>> indexes;
  // See IsApproved(). There is room for about 9,000 files.
  LruMap<std::string, bool> approved_files{2 << 20};

  // How many middle and large packs the stores may index in process at once, with up to 64 MiB each. `git index-pack`
  // gets the others, so none waits. Set before a store receives packs.
  std::uint64_t indexings_max = 4;
  std::atomic<std::uint64_t> indexings{0};
};

}  // namespace quorate::objects
