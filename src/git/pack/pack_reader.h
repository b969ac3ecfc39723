// Unpacks a small pack in memory. Checks every entry, resolves every delta and hashes every object.
//
// Pure, except for the caller's look-up of delta bases. The limits bound the memory, whatever the
// pack declares, and nothing recurses. docs/formats/objects.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::git {

struct PackHeader {
  std::uint32_t version = 2;
  std::uint32_t objects = 0;
};

// Parses the first 12 bytes. kInvalidArgument: this is not a pack, or Git writes no such version.
Result<PackHeader> ParsePackHeader(std::string_view bytes);

struct PackReadLimits {
  std::uint32_t objects_max = 100;
  std::size_t memory_bytes_max = 16 << 20;  // Of all objects, deltas and bases together.
};

// How a pack stores one of its objects: a zlib stream.
struct StoredEntry {
  std::size_t offset = 0;          // Of the stream, in the pack.
  std::size_t length = 0;          // Of the stream.
  std::uint64_t size = 0;          // Of what it inflates to: the content, or
  std::optional<ObjectId> base{};  // a delta, which applies to this object.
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
//   otherwise            the error of `find_base`.
Result<std::vector<UnpackedObject>> ReadPack(ObjectFormat format, std::string_view pack,
                                             const PackReadLimits& limits,
                                             const FindBase& find_base);

}  // namespace quorate::git
