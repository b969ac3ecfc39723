// Writes packs in memory: header, entries, checksum. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::git {

// Returns the first bytes of an entry: kind and size. Kinds 6 and 7 are deltas, smaller ones are
// the values of ObjectType.
std::string EntryHead(int kind, std::uint64_t size);

// Returns what follows the head of a delta whose base begins `distance` bytes before it.
std::string DeltaDistance(std::uint64_t distance);

// Returns the first bytes of a pack with `count` entries.
std::string PackHead(std::uint32_t count);

// Returns the entry of a whole object: its head and its compressed content.
std::string WholeEntry(ObjectType type, std::string_view content);

// Returns a pack: a header with this count, the entries, and the checksum.
std::string SealPack(ObjectFormat format, std::uint32_t count, std::string_view entries);

}  // namespace quorate::git
