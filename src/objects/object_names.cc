#include "objects/object_names.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"

namespace quorate::objects {
namespace {

constexpr std::uint64_t kIndexFanoutAt = 8;  // After the index's signature and version.
constexpr std::uint64_t kIndexFanoutBytes = std::uint64_t{256} * 4;
constexpr std::size_t kDigestBytes = 8;
constexpr std::uint8_t kGroupBitsMax = 16;
// With so many names in a group, a few thousand missing objects among a million cost the least.
constexpr std::uint64_t kNamesInGroup = 8;

Error UnreadableIndex(const std::string& index) {
  return {Code::kCorruption, "the index of a pack cannot be read: " + index};
}

std::vector<std::string_view> Split(std::string_view names, std::size_t name_size) {
  std::vector<std::string_view> split;
  split.reserve(names.size() / name_size);
  for (std::size_t at = 0; at + name_size <= names.size(); at += name_size) {
    split.push_back(names.substr(at, name_size));
  }
  return split;
}

std::string Join(const std::vector<std::string_view>& names, std::size_t name_size) {
  std::string repacked;
  repacked.reserve(names.size() * name_size);
  for (const std::string_view name : names) {
    repacked += name;
  }
  return repacked;
}

std::size_t GroupOf(std::string_view name, std::uint8_t bits) {
  const std::size_t next = static_cast<std::size_t>(static_cast<std::uint8_t>(name[1])) << 8 |
                           static_cast<std::uint8_t>(name[2]);
  return next >> (kGroupBitsMax - bits);
}

// Returns the number of bytes at the front of `names` that belong to `group`.
std::size_t GroupSize(std::string_view names, std::size_t name_size, std::size_t group,
                      std::uint8_t bits) {
  std::size_t end = 0;
  while (end < names.size() && GroupOf(names.substr(end, name_size), bits) == group) {
    end += name_size;
  }
  return end;
}

std::string DigestOf(std::string_view names, std::uint64_t salt) {
  std::string salted;
  AppendBigEndian64(salted, salt);
  salted += names;
  return std::string(Sha256(salted).view().substr(0, kDigestBytes));
}

}  // namespace

ObjectNames::ObjectNames(env::FileSystem& files, git::ObjectFormat format,
                         std::vector<std::string> indexes)
    : files_(files),
      name_size_(git::RawSize(format)),
      indexes_(std::move(indexes)),
      fanouts_(indexes_.size()) {
}

// For each first byte, the number of names that begin with it or a lower one.
Result<std::string_view> ObjectNames::FanoutOf(std::size_t index) const {
  const MutexLock lock(mutex_);
  std::string& fanout = fanouts_[index];
  if (fanout.empty()) {
    fanout = QUORATE_TRY(files_.ReadRange(indexes_[index], kIndexFanoutAt, kIndexFanoutBytes));
  }
  if (fanout.size() != kIndexFanoutBytes) {
    return UnreadableIndex(indexes_[index]);
  }
  return std::string_view(fanout);
}

Result<std::string> ObjectNames::Read(std::uint8_t first) const {
  std::vector<std::string> found;
  for (std::size_t i = 0; i < indexes_.size(); ++i) {
    const std::string& index = indexes_[i];
    const std::string_view fanout = QUORATE_TRY(FanoutOf(i));
    const std::uint64_t begin =
        first == 0 ? 0 : ReadBigEndian32(fanout.substr(std::size_t{4} * first - 4));
    const std::uint64_t end = ReadBigEndian32(fanout.substr(std::size_t{4} * first));
    if (end < begin) {
      return UnreadableIndex(index);
    }
    if (end == begin) {
      continue;
    }
    const std::size_t size = (end - begin) * name_size_;
    std::string names = QUORATE_TRY(
        files_.ReadRange(index, kIndexFanoutAt + kIndexFanoutBytes + begin * name_size_, size));
    if (names.size() != size) {
      return UnreadableIndex(index);
    }
    found.push_back(std::move(names));
  }
  std::ranges::sort(found, std::greater(), [](const std::string& names) { return names.size(); });
  std::vector<std::string_view> all;
  for (const std::string& names : found) {
    std::ranges::copy(Split(names, name_size_), std::back_inserter(all));
  }
  // Most names are those of the largest pack, which has them in order.
  const auto others = std::ranges::is_sorted_until(all);
  std::sort(others, all.end());
  std::ranges::inplace_merge(all, others);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return Join(all, name_size_);
}

Result<std::string> ObjectNames::ReadAll() const {
  std::string all;
  for (int first = 0; first < 256; ++first) {
    all += QUORATE_TRY(Read(static_cast<std::uint8_t>(first)));
  }
  return all;
}

Result<std::uint64_t> ObjectNames::Count() const {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < indexes_.size(); ++i) {
    count += ReadBigEndian32(QUORATE_TRY(FanoutOf(i)).substr(kIndexFanoutBytes - 4));
  }
  return count;
}

std::uint8_t ChooseGroupBits(std::uint64_t objects) {
  const std::uint64_t groups = std::min<std::uint64_t>(objects / 256 / kNamesInGroup,
                                                       std::uint64_t{1} << (kGroupBitsMax - 1));
  return static_cast<std::uint8_t>(std::bit_width(groups));
}

GroupedNames GroupNames(git::ObjectFormat format, std::string_view names, std::uint8_t bits,
                        std::uint64_t salt) {
  GroupedNames grouped{.bits = std::min(bits, kGroupBitsMax), .salt = salt};
  for (std::size_t group = 0; group < std::size_t{1} << grouped.bits; ++group) {
    const std::size_t size = GroupSize(names, git::RawSize(format), group, grouped.bits);
    grouped.digests += DigestOf(names.substr(0, size), salt);
    names.remove_prefix(size);
  }
  return grouped;
}

Result<std::string> NamesInOtherGroups(git::ObjectFormat format, std::string_view names,
                                       const GroupedNames& other) {
  if (other.bits > kGroupBitsMax || other.digests.size() != kDigestBytes << other.bits) {
    return Error(Code::kInvalidArgument, "the digests of object names are malformed");
  }
  std::string different;
  for (std::size_t group = 0; group < std::size_t{1} << other.bits; ++group) {
    const std::size_t size = GroupSize(names, git::RawSize(format), group, other.bits);
    if (other.digests.compare(group * kDigestBytes, kDigestBytes,
                              DigestOf(names.substr(0, size), other.salt)) != 0) {
      different += names.substr(0, size);
    }
    names.remove_prefix(size);
  }
  return different;
}

std::string NamesNotIn(git::ObjectFormat format, std::string_view names, std::string_view known) {
  std::vector<std::string_view> left;
  std::ranges::set_difference(Split(names, git::RawSize(format)),
                              Split(known, git::RawSize(format)), std::back_inserter(left));
  return Join(left, git::RawSize(format));
}

}  // namespace quorate::objects
