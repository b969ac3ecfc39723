// BitmapFile: reads the reachability bitmaps of a multi-pack index (Git's technical/bitmap-format).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "git/object/object.h"
#include "git/pack/bit_set.h"

namespace quorate::git {

// Pure. Borrows its bytes, and never reads beyond them. Does not verify the checksum. All members
// of its sets are less than the number of objects.
class BitmapFile {
 public:
  // `checksum` and `objects` are those of the index. Returns nullopt if the file is malformed, or
  // belongs to another index.
  static std::optional<BitmapFile> Parse(std::string_view bytes, std::string_view checksum,
                                         std::uint32_t objects);

  const BitSet& OfType(ObjectType type) const { return types_[static_cast<std::size_t>(type) - 1]; }
  // The commit at this position of the index, and all that it reaches. Most commits have no bitmap.
  std::optional<BitSet> FindReachable(std::uint32_t position) const;

 private:
  struct Entry {
    std::string_view words;
    std::uint8_t distance =
        0;  // To the earlier entry from which the words are a difference. 0: none.
  };

  std::optional<BitSet> Expand(std::size_t entry) const;

  std::uint32_t objects_ = 0;
  std::array<BitSet, 4> types_;
  std::vector<Entry> entries_;  // The types come first.
  std::map<std::uint32_t, std::size_t> by_position_;
};

}  // namespace quorate::git
