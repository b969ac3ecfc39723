#include "git/pack/pack_indexing.h"

#include <array>

#include "base/bytes.h"
#include "git/pack/pack_format.h"

namespace quorate::git {
namespace {

// gitformat-pack: fan-out by the first byte, names, CRCs, offsets, both checksums.
std::string WriteSortedIndex(ObjectFormat format, const auto& entries, std::string_view checksum) {
  std::string index("\377tOc\0\0\0\2", 8);
  index.reserve(2048 + entries.size() * (RawSize(format) + 8));
  std::array<std::uint32_t, 256> by_first_byte{};
  for (const auto& item : entries) {
    ++by_first_byte.at(static_cast<std::uint8_t>(item.first.raw().front()));
  }
  std::uint32_t up_to = 0;
  for (const std::uint32_t count : by_first_byte) {
    up_to += count;
    AppendBigEndian32(index, up_to);
  }
  for (const auto& item : entries) {
    index += item.first.raw();
  }
  for (const auto& item : entries) {
    AppendBigEndian32(index, item.second.crc);
  }
  // An offset that needs the highest bit stands in a further table.
  constexpr std::uint32_t kLarge = 1U << 31;
  std::string large;
  for (const auto& item : entries) {
    const std::uint64_t offset = item.second.offset;
    AppendBigEndian32(
        index, static_cast<std::uint32_t>(offset < kLarge ? offset : kLarge | large.size() / 8));
    if (offset >= kLarge) {
      AppendBigEndian64(large, offset);
    }
  }
  index += large;
  index += checksum;
  index += PackChecksum(format, index);
  return index;
}

}  // namespace

std::string WritePackIndex(ObjectFormat format, std::span<const PackIndexRow> rows,
                           std::string_view checksum) {
  return WriteSortedIndex(format, rows, checksum);
}

std::string WritePackIndex(ObjectFormat format, const PackIndexEntries& entries,
                           std::string_view checksum) {
  return WriteSortedIndex(format, entries, checksum);
}

}  // namespace quorate::git
