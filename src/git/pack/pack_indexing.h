// WritePackIndex() writes the index of a pack (version 2). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "git/object/object_id.h"

namespace quorate::git {

struct PackIndexEntry {
  std::uint64_t offset = 0;
  std::uint32_t crc = 0;
};
using PackIndexEntries = std::map<ObjectId, PackIndexEntry>;

using PackIndexRow = std::pair<ObjectId, PackIndexEntry>;

// `checksum` is the raw checksum of the pack. REQUIRES: `rows` are sorted by id.
std::string WritePackIndex(ObjectFormat format, std::span<const PackIndexRow> rows,
                           std::string_view checksum);
std::string WritePackIndex(ObjectFormat format, const PackIndexEntries& entries,
                           std::string_view checksum);

}  // namespace quorate::git
