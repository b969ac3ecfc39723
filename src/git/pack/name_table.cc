#include "git/pack/name_table.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/bytes.h"

namespace quorate::git {
namespace {

// Returns the first eight bytes of a name as a number. They nearly always decide a comparison.
std::uint64_t LeadOfName(const char* name) {
  std::uint64_t lead = 0;
  std::memcpy(&lead, name, sizeof lead);
  return std::endian::native == std::endian::little ? std::byteswap(lead) : lead;
}

}  // namespace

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
  const std::uint64_t wanted = LeadOfName(raw.data());
  while (low < high) {
    const std::uint32_t middle = low + (high - low) / 2;
    const char* const name = &names_[middle * raw.size()];
    const std::uint64_t lead = LeadOfName(name);
    const int order = lead == wanted  ? std::memcmp(name, raw.data(), raw.size())
                      : lead < wanted ? -1
                                      : 1;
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
