// PackIndex: reads the index of a pack, version 2 (gitformat-pack).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "git/object/object_id.h"
#include "git/pack/name_table.h"

namespace quorate::git {

// Pure. Borrows its bytes, and never reads beyond them. Does not verify the checksum.
class PackIndex {
 public:
  // Returns nullopt if the bytes are not an index of this version, or are cut off.
  static std::optional<PackIndex> Parse(ObjectFormat format, std::string_view bytes);

  const NameTable& names() const { return names_; }
  // For a position of names(). A damaged index may return an offset beyond the pack.
  std::uint64_t OffsetAt(std::uint32_t position) const;
  std::uint32_t CrcAt(std::uint32_t position) const;
  std::string_view pack_checksum() const { return pack_checksum_; }

 private:
  explicit PackIndex(NameTable names) : names_(names) {}

  NameTable names_;
  std::string_view crcs_;
  std::string_view offsets_;
  std::string_view large_offsets_;
  std::string_view pack_checksum_;
};

}  // namespace quorate::git
