// ObjectCache holds the caches that all stores of a node share, so that they need not inflate and compress objects
// again.
//
// The cache never decides whether an object exists. A reader looks here only after it has found the object in its own
// store. Safe from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "git/object/object_id.h"
#include "objects/indexing_budget.h"
#include "objects/lru_map.h"
#include "objects/stored_object.h"

namespace quorate::objects {

struct ObjectCache {
  struct Compressed {
    std::shared_ptr<const std::string> stream{};
    std::uint64_t size = 0;  // The size of `stream` after inflating.
  };

  explicit ObjectCache(std::size_t bytes_max, std::size_t index_bytes_max = 16 << 20)
      : contents(bytes_max / 4),
        children(bytes_max / 12),
        forms(bytes_max - bytes_max / 3),
        indexes(index_bytes_max, /*values_min=*/1) {}

  // Caches trees, commits and delta bases. The key is the serial number of an open pack and the offset in that pack.
  LruMap<std::pair<std::uint64_t, std::uint64_t>, SharedObject> contents;
  // Caches the ranks of a tree's entries. The key is the serial number of a BitmapIndex and the rank of the tree.
  LruMap<std::pair<std::uint64_t, std::uint32_t>, std::shared_ptr<const std::vector<std::uint32_t>>>
      children;
  // Caches the streams that fetches had to compress. The key is the object and the base of its delta, and a whole
  // object is its own base. A null stream means that a delta on this base saves too little.
  LruMap<std::pair<git::ObjectId, git::ObjectId>, Compressed> forms;
  // Keeps the BitmapIndex of a store between fetches, under the address of its BitmapLoader and 0. It also keeps each
  // ForkMemory, under a null address and a number that is derived from the origin.
  using IndexKey = std::pair<const void*, std::uint64_t>;
  LruMap<IndexKey, std::shared_ptr<const void>> indexes;
  // Remembers the special files, such as .gitmodules, that Git has accepted (see Approvals). There is room for about
  // 9,000 files.
  LruMap<std::string, bool> approved_files{2 << 20};

  IndexingBudget indexing;
};

}  // namespace quorate::objects
