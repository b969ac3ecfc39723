// ObjectCache: the memory that all stores of a node share to avoid inflating and compressing again.
//
// It never decides whether an object exists. A reader looks here only after it has found the object
// in its own store. Safe from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "git/object/object_id.h"
#include "objects/lru_map.h"
#include "objects/stored_object.h"

namespace quorate::objects {

struct ObjectCache {
  explicit ObjectCache(std::size_t bytes_max)
      : contents(bytes_max / 3), forms(bytes_max - bytes_max / 3) {}

  // Trees, commits and delta bases, by the serial number of an open pack and the offset in it.
  LruMap<std::pair<std::uint64_t, std::uint64_t>, SharedObject> contents;
  // What fetches had to compress, by the object and the base of the delta. A whole object is its own
  // base. An empty stream means that a delta on this base does not pay.
  LruMap<std::pair<git::ObjectId, git::ObjectId>, PackedForm> forms;
};

}  // namespace quorate::objects
