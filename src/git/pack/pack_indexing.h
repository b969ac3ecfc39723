// Writes the index of a pack (version 2), and completes a thin pack, as `git index-pack --fix-thin` does.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/object/object_id.h"
#include "git/pack/pack_reader.h"

namespace quorate::git {

struct PackIndexEntry {
  std::uint64_t offset = 0;
  std::uint32_t crc = 0;
};
using PackIndexEntries = std::map<ObjectId, PackIndexEntry>;

// `checksum` is that of the pack, raw.
std::string WritePackIndex(ObjectFormat format, const PackIndexEntries& entries,
                           std::string_view checksum);

struct CompletedPack {
  std::string pack;
  std::string index;
};

// Appends `bases` to `pack`, whose entries keep their bytes. `objects` are what ReadPack() returned for it, and `bases`
// what it found outside. Frees the contents early. Returns nothing if the result would have an object twice.
std::optional<CompletedPack> CompletePack(ObjectFormat format, std::string_view pack,
                                          std::vector<UnpackedObject> objects,
                                          std::vector<UnpackedObject> bases);

}  // namespace quorate::git
