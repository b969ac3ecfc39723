#include "git/pack/name_table.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"

namespace quorate::git {

std::optional<NameTable> NameTable::Parse(ObjectFormat format, std::string_view fanout,
                                          std::string_view names) {
  if (fanout.size() < kFanoutBytes) {
    return std::nullopt;
  }
  const std::uint32_t count = ReadBigEndian32(fanout.substr(kFanoutBytes - 4));
  if (names.size() / RawSize(format) < count) {
    return std::nullopt;
  }
  return NameTable(format, fanout, names, count);
}

std::optional<std::uint32_t> NameTable::Find(const ObjectId& id) const {
  if (id.format() != format_) {
    return std::nullopt;
  }
  const std::string_view raw = id.raw();
  const std::size_t first_byte = static_cast<std::uint8_t>(raw.front());
  std::uint32_t low = first_byte == 0 ? 0 : ReadBigEndian32(fanout_.substr(4 * (first_byte - 1)));
  std::uint32_t high = std::min(count_, ReadBigEndian32(fanout_.substr(4 * first_byte)));
  while (low < high) {
    const std::uint32_t middle = low + (high - low) / 2;
    const int order = std::memcmp(&names_[middle * raw.size()], raw.data(), raw.size());
    if (order == 0) {
      return middle;
    }
    if (order < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return std::nullopt;
}

std::uint32_t NameTable::LowerBound(const ObjectId& id) const {
  std::uint32_t low = 0;
  for (std::uint32_t high = count_; low < high;) {
    const std::uint32_t middle = low + (high - low) / 2;
    if (At(middle) < id) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

ObjectId NameTable::At(std::uint32_t position) const {
  return *ObjectId::FromRaw(format_, names_.substr(position * RawSize(format_), RawSize(format_)));
}

}  // namespace quorate::git
