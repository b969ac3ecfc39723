// How large the objects of an indexed pack are, read from the heads of their entries.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects::internal {

struct IndexedPackFiles {
  std::string pack;
  std::string index;      // Version 2.
  std::uint64_t end = 0;  // Entries from this offset of the pack on are not looked at.
};

// Which entries to look at. The size of what a delta gives stands in its compressed data, which
// costs more to read.
enum class Entries : std::uint8_t { kWhole, kWholeAndDeltas };

// The size of the largest object, unpacked. Memory is bounded, whatever the number of objects.
// kInvalidArgument: the files are no pack and its index.
Result<std::uint64_t> LargestObject(env::FileSystem& files, git::ObjectFormat format,
                                    const IndexedPackFiles& pack, Entries entries);

}  // namespace quorate::objects::internal
