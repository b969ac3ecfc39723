// ReadPack() runs both passes of the indexer on a small pack, and returns all its objects in memory.
//
// Pure, except for the caller's look-up of delta bases. The limits bound the memory, whatever the
// pack declares. See docs/formats/objects.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "git/pack/pack_scan.h"

namespace quorate::git {

struct PackReadLimits {
  std::uint32_t objects_max = 100;
  std::size_t memory_bytes_max =
      16 << 20;  // The limit of all objects together, and of each delta or base.
};

struct UnpackedObject {
  ObjectId id;
  ObjectType type;
  std::string content;
  StoredEntry stored{};
};

// Finds an object outside the pack, of at most `size_max` bytes. kNotFound: it does not exist.
// kResourceExhausted: it is larger.
using FindBase = std::function<Result<Object>(const ObjectId& id, std::size_t size_max)>;

// Returns the objects in the pack's order. An object that the pack holds twice is returned once.
//   kInvalidArgument     the pack is damaged or malformed, has bytes after its end, or a delta has
//                        no base;
//   kResourceExhausted   the pack exceeds the limits, and may be sound;
//   otherwise            the error of `find_base`, or of `visit`, which is optional.
Result<std::vector<UnpackedObject>> ReadPack(ObjectFormat format, std::string_view pack,
                                             const PackReadLimits& limits,
                                             const FindBase& find_base,
                                             const OnPackObject& visit = {});

}  // namespace quorate::git
