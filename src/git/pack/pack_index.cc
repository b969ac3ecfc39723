#include "git/pack/pack_index.h"

#include <limits>

#include "base/bytes.h"

namespace quorate::git {

std::optional<PackIndex> PackIndex::Parse(ObjectFormat format, std::string_view bytes) {
  constexpr std::string_view kHeader("\377tOc\0\0\0\2", 8);
  constexpr std::size_t kNamesAt = kHeader.size() + NameTable::kFanoutBytes;
  const std::size_t hash_size = RawSize(format);
  if (!bytes.starts_with(kHeader) || bytes.size() < kNamesAt + 2 * hash_size) {
    return std::nullopt;
  }
  const std::string_view tables = bytes.substr(kNamesAt, bytes.size() - kNamesAt - 2 * hash_size);
  const std::optional<NameTable> names =
      NameTable::Parse(format, bytes.substr(kHeader.size()), tables);
  if (!names || tables.size() / (hash_size + 8) < names->count()) {
    return std::nullopt;
  }
  const std::size_t count = names->count();
  PackIndex index(*names);
  index.crcs_ = tables.substr(count * hash_size, count * 4);
  index.offsets_ = tables.substr(count * (hash_size + 4), count * 4);
  index.large_offsets_ = tables.substr(count * (hash_size + 8));
  index.pack_checksum_ = bytes.substr(kNamesAt + tables.size(), hash_size);
  return index;
}

std::uint64_t PackIndex::OffsetAt(std::uint32_t position) const {
  constexpr std::uint32_t kIsLarge = 1U << 31;
  const std::uint32_t offset = ReadBigEndian32(offsets_.substr(std::size_t{position} * 4));
  if (offset < kIsLarge) {
    return offset;
  }
  const std::size_t at = std::size_t{offset - kIsLarge} * 8;
  return at + 8 <= large_offsets_.size() ? ReadBigEndian64(large_offsets_.substr(at))
                                         : std::numeric_limits<std::uint64_t>::max();
}

std::uint32_t PackIndex::CrcAt(std::uint32_t position) const {
  return ReadBigEndian32(crcs_.substr(std::size_t{position} * 4));
}

}  // namespace quorate::git
