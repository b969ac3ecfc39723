#include "git/pack/pack_indexing.h"

#include <array>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "git/pack/pack_format.h"
#include "git/pack/pack_writer.h"
#include "git/pack/zlib.h"

namespace quorate::git {

// gitformat-pack: fan-out by the first byte, names, CRCs, offsets, both checksums.
std::string WritePackIndex(ObjectFormat format, const PackIndexEntries& entries,
                           std::string_view checksum) {
  std::string index("\377tOc\0\0\0\2", 8);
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
  return index + PackChecksum(format, index);
}

std::optional<CompletedPack> CompletePack(ObjectFormat format, std::string_view pack,
                                          std::vector<UnpackedObject> objects,
                                          std::vector<UnpackedObject> bases) {
  if (ParsePackHeader(pack).value().objects != objects.size()) {
    return std::nullopt;
  }
  PackIndexEntries entries;
  std::size_t end = kPackHeaderSize;
  const auto add = [&](const ObjectId& id, std::string_view entry) {
    const std::uint64_t offset = std::exchange(end, end + entry.size());
    return entries.emplace(id, PackIndexEntry{.offset = offset, .crc = Crc32(entry)}).second;
  };
  for (const UnpackedObject& object : objects) {
    add(object.id, pack.substr(end, object.stored.offset + object.stored.length - end));
  }
  objects.clear();
  const std::string_view received = pack.substr(kPackHeaderSize, end - kPackHeaderSize);
  QUORATE_CHECK(end + RawSize(format) == pack.size());

  std::vector<std::string> appended;
  for (UnpackedObject& base : bases) {
    const std::string content = std::move(base.content);
    appended.push_back(EntryHead(static_cast<int>(base.type), content.size()) +
                       DeflateQuickly(content));
    if (!add(base.id, appended.back())) {
      return std::nullopt;
    }
  }
  CompletedPack completed;
  if (bases.empty()) {
    completed.pack = pack;
  } else {
    completed.pack.reserve(end + RawSize(format));
    completed.pack.append(PackHead(static_cast<std::uint32_t>(entries.size()))).append(received);
    for (const std::string& entry : appended) {
      completed.pack += entry;
    }
    completed.pack += PackChecksum(format, completed.pack);
  }
  completed.index = WritePackIndex(format, entries, std::string_view(completed.pack).substr(end));
  return completed;
}

}  // namespace quorate::git
