#include "git/pack/multi_pack_file.h"

#include <algorithm>

#include "base/bytes.h"
#include "git/pack/chunk_table.h"

namespace quorate::git {

std::vector<std::string> SplitPackNames(std::string_view chunk) {
  std::vector<std::string> names;
  while (!chunk.empty()) {
    const std::string_view name = chunk.substr(0, chunk.find('\0'));
    if (!name.empty()) {  // Zero bytes follow the last name.
      names.emplace_back(name.substr(0, name.find('.')));
    }
    chunk.remove_prefix(std::min(chunk.size(), name.size() + 1));
  }
  return names;
}

std::optional<MultiPackFile> MultiPackFile::Parse(ObjectFormat format, std::string_view bytes) {
  constexpr std::size_t kTableAt = 12;
  if (bytes.size() < kTableAt + RawSize(format) || !bytes.starts_with("MIDX\1") ||
      bytes[5] != static_cast<char>(format) || bytes[7] != 0) {
    return std::nullopt;
  }
  const std::size_t rows = static_cast<std::uint8_t>(bytes[6]) + std::size_t{1};
  const auto chunk = [&](std::string_view id) {
    const std::optional<Chunk> found = FindChunk(bytes.substr(kTableAt, rows * kChunkRowBytes), id);
    return found && found->end <= bytes.size()
               ? bytes.substr(found->begin, found->end - found->begin)
               : std::string_view();
  };
  const std::optional<NameTable> names = NameTable::Parse(format, chunk("OIDF"), chunk("OIDL"));
  if (!names || chunk("OOFF").size() / 8 < names->count() ||
      chunk("RIDX").size() / 4 < names->count()) {
    return std::nullopt;
  }
  MultiPackFile file(*names);
  file.packs_ = SplitPackNames(chunk("PNAM"));
  file.places_ = chunk("OOFF");
  file.large_offsets_ = chunk("LOFF");
  file.order_ = chunk("RIDX");
  file.checksum_ = bytes.substr(bytes.size() - RawSize(format));
  return file;
}

std::uint32_t MultiPackFile::PackAt(std::uint32_t position) const {
  return ReadBigEndian32(places_.substr(std::size_t{position} * 8));
}

// Without a table of large offsets, the highest bit is part of the offset.
std::uint64_t MultiPackFile::OffsetAt(std::uint32_t position) const {
  constexpr std::uint32_t kIsRow = 1U << 31;
  const std::uint32_t offset = ReadBigEndian32(places_.substr(std::size_t{position} * 8 + 4));
  const std::size_t at = std::size_t{offset & ~kIsRow} * 8;
  return offset >= kIsRow && at + 8 <= large_offsets_.size()
             ? ReadBigEndian64(large_offsets_.substr(at))
             : offset;
}

std::uint32_t MultiPackFile::PositionOf(std::uint32_t rank) const {
  return ReadBigEndian32(order_.substr(std::size_t{rank} * 4));
}

}  // namespace quorate::git
