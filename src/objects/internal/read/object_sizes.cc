#include "objects/internal/read/object_sizes.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "git/pack/pack_format.h"
#include "git/pack/zlib.h"

namespace quorate::objects::internal {
namespace {

constexpr std::uint64_t kFanoutAt = 8;  // After the index's signature and version.
constexpr std::uint64_t kObjectsAt = kFanoutAt + std::uint64_t{256} * 4;
constexpr std::size_t kOffsetsAtOnce = 1 << 22;
constexpr std::size_t kWindowBytes = 64 << 10;
// Of an entry: its head, the name of its base, and enough of the compressed data to get the first
// bytes out of it.
constexpr std::size_t kHeadBytes = 512;
constexpr std::size_t kDeltaSizesBytes = 20;

Error Unreadable(const IndexedPackFiles& pack) {
  return {Code::kInvalidArgument, "bad pack: its index does not fit: " + pack.index};
}

std::optional<std::uint8_t> TakeByte(std::string_view& bytes) {
  if (bytes.empty()) {
    return std::nullopt;
  }
  const auto byte = static_cast<std::uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  return byte;
}

// Little-endian groups of 7 bits, from bit `shift` on; the last has no high bit.
std::optional<std::uint64_t> TakeVarint(std::string_view& bytes, int shift) {
  std::uint64_t value = 0;
  for (; shift < 64; shift += 7) {
    const std::optional<std::uint8_t> byte = TakeByte(bytes);
    if (!byte) {
      return std::nullopt;
    }
    value |= static_cast<std::uint64_t>(*byte & 0x7f) << shift;
    if ((*byte & 0x80) == 0) {
      return value;
    }
  }
  return std::nullopt;
}

// What a delta gives; `entry` begins with the name or the offset of its base.
std::optional<std::uint64_t> DeltaResultSize(git::ObjectFormat format, int kind,
                                             std::string_view entry) {
  if (kind == git::kReferenceDelta) {
    entry.remove_prefix(std::min(git::RawSize(format), entry.size()));
  } else if (!TakeVarint(entry, 0)) {
    return std::nullopt;
  }
  const Result<std::string> head = git::InflateHead(entry, kDeltaSizesBytes);
  if (!head) {
    return std::nullopt;
  }
  std::string_view sizes = *head;
  const bool has_base_size = TakeVarint(sizes, 0).has_value();
  return has_base_size ? TakeVarint(sizes, 0) : std::nullopt;
}

// 0 for a delta that is not to be looked at.
std::optional<std::uint64_t> ObjectSize(git::ObjectFormat format, std::string_view entry,
                                        Entries entries) {
  const std::optional<std::uint8_t> first = TakeByte(entry);
  if (!first) {
    return std::nullopt;
  }
  std::uint64_t size = *first & 0x0f;
  if ((*first & 0x80) != 0) {
    const std::optional<std::uint64_t> rest = TakeVarint(entry, 4);
    if (!rest) {
      return std::nullopt;
    }
    size |= *rest;
  }
  const int kind = (*first >> 4) & 7;
  if (kind != git::kOffsetDelta && kind != git::kReferenceDelta) {
    return size;
  }
  return entries == Entries::kWhole ? 0 : DeltaResultSize(format, kind, entry);
}

// Offsets of entries, in the order of the pack.
class Offsets {
 public:
  Offsets(env::FileSystem& files, git::ObjectFormat format, const IndexedPackFiles& pack)
      : files_(files), format_(format), pack_(pack) {}

  Status Open() {
    const std::string last = QUORATE_TRY(files_.ReadRange(pack_.index, kObjectsAt - 4, 4));
    if (last.size() != 4) {
      return Unreadable(pack_);
    }
    objects_ = ReadBigEndian32(last);
    return Ok();
  }

  // Those of the next objects; empty at the end.
  Result<std::vector<std::uint64_t>> Next() {
    constexpr std::uint32_t kIsLarge = 1U << 31;
    const std::uint64_t count = std::min<std::uint64_t>(kOffsetsAtOnce, objects_ - taken_);
    const std::uint64_t table = kObjectsAt + objects_ * (git::RawSize(format_) + 4);
    const std::string bytes =
        QUORATE_TRY(files_.ReadRange(pack_.index, table + taken_ * 4, count * 4));
    if (bytes.size() != count * 4) {
      return Unreadable(pack_);
    }
    taken_ += count;
    std::vector<std::uint64_t> offsets;
    offsets.reserve(count);
    for (std::size_t at = 0; at < bytes.size(); at += 4) {
      const std::uint32_t offset = ReadBigEndian32(std::string_view(bytes).substr(at));
      offsets.push_back((offset & kIsLarge) == 0
                            ? offset
                            : QUORATE_TRY(ReadLarge(table + objects_ * 4, offset & ~kIsLarge)));
    }
    std::erase_if(offsets, [this](std::uint64_t offset) { return offset >= pack_.end; });
    std::ranges::sort(offsets);
    return offsets;
  }
  bool ended() const { return taken_ == objects_; }

 private:
  // Beyond 2 GiB an offset stands in a second table, of which a window is kept.
  Result<std::uint64_t> ReadLarge(std::uint64_t table, std::uint64_t index) {
    if (index < large_from_ || (index - large_from_ + 1) * 8 > large_.size()) {
      large_ = QUORATE_TRY(files_.ReadRange(pack_.index, table + index * 8, kWindowBytes));
      large_from_ = index;
    }
    if (large_.size() < (index - large_from_ + 1) * 8) {
      return Unreadable(pack_);
    }
    return ReadBigEndian64(std::string_view(large_).substr((index - large_from_) * 8));
  }

  env::FileSystem& files_;
  const git::ObjectFormat format_;
  const IndexedPackFiles& pack_;
  std::uint64_t objects_ = 0;
  std::uint64_t taken_ = 0;
  std::string large_;
  std::uint64_t large_from_ = 0;
};

}  // namespace

Result<std::uint64_t> LargestObject(env::FileSystem& files, git::ObjectFormat format,
                                    const IndexedPackFiles& pack, Entries entries) {
  Offsets all(files, format, pack);
  QUORATE_TRY(all.Open());
  std::uint64_t largest = 0;
  while (!all.ended()) {
    const std::vector<std::uint64_t> offsets = QUORATE_TRY(all.Next());
    for (auto next = offsets.begin(); next != offsets.end();) {
      const std::uint64_t begin = *next;
      const auto end = std::upper_bound(next, offsets.end(), begin + kWindowBytes);
      const std::string window =
          QUORATE_TRY(files.ReadRange(pack.pack, begin, *std::prev(end) - begin + kHeadBytes));
      for (; next != end; ++next) {
        const std::size_t at = std::min<std::size_t>(*next - begin, window.size());
        const std::optional<std::uint64_t> size =
            ObjectSize(format, std::string_view(window).substr(at, kHeadBytes), entries);
        if (!size) {
          return Unreadable(pack);
        }
        largest = std::max(largest, *size);
      }
    }
  }
  return largest;
}

}  // namespace quorate::objects::internal
