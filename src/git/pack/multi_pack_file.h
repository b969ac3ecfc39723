// MultiPackFile: reads a multi-pack index of version 1 that has the order of a bitmap (gitformat-pack).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/pack/name_table.h"

namespace quorate::git {

// Returns the names in the chunk PNAM, without their suffix.
std::vector<std::string> SplitPackNames(std::string_view chunk);

// Pure. Borrows its bytes, and never reads beyond them. Does not verify the checksum, so a damaged
// file may return any number.
class MultiPackFile {
 public:
  // Returns nullopt for any other file.
  static std::optional<MultiPackFile> Parse(ObjectFormat format, std::string_view bytes);

  const std::vector<std::string>& packs() const { return packs_; }
  const NameTable& names() const { return names_; }
  std::string_view checksum() const { return checksum_; }

  // Which of packs() supplies the object at a position of names(), and from which offset.
  std::uint32_t PackAt(std::uint32_t position) const;
  std::uint64_t OffsetAt(std::uint32_t position) const;
  // The position of the object that has the bit `rank`. REQUIRES: rank < names().count().
  std::uint32_t PositionOf(std::uint32_t rank) const;

 private:
  explicit MultiPackFile(NameTable names) : names_(names) {}

  NameTable names_;
  std::vector<std::string> packs_;
  std::string_view places_;
  std::string_view large_offsets_;
  std::string_view order_;
  std::string_view checksum_;
};

}  // namespace quorate::git
