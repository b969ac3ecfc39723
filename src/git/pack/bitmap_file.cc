#include "git/pack/bitmap_file.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/bytes.h"

namespace quorate::git {
namespace {

// Returns the compressed words of the bitmap at the front of `rest`.
std::optional<std::string_view> TakeEwah(std::string_view& rest) {
  constexpr std::size_t kFrameBytes = 12;
  if (rest.size() < kFrameBytes) {
    return std::nullopt;
  }
  const std::size_t bytes = std::size_t{ReadBigEndian32(rest.substr(4))} * 8;
  if (bytes > rest.size() - kFrameBytes) {
    return std::nullopt;
  }
  return std::exchange(rest, rest.substr(kFrameBytes + bytes)).substr(8, bytes);
}

// Flips the bits that `ewah` has. Returns false if it is cut off, or has bits beyond `words`.
bool XorEwah(std::string_view ewah, std::span<std::uint64_t> words) {
  const auto take = [&ewah] { return ReadBigEndian64(std::exchange(ewah, ewah.substr(8))); };
  while (!ewah.empty()) {
    const std::uint64_t marker = take();
    const std::size_t ones = (marker & 1) * (marker >> 1 & 0xffffffff);
    const std::size_t repeated = std::min<std::size_t>(marker >> 1 & 0xffffffff, words.size());
    const std::size_t literal = marker >> 33;
    if (ones > repeated || literal > std::min(words.size() - repeated, ewah.size() / 8)) {
      return false;
    }
    for (std::uint64_t& word : words.first(ones)) {
      word = ~word;
    }
    for (std::uint64_t& word : words.subspan(repeated, literal)) {
      word ^= take();
    }
    words = words.subspan(repeated + literal);
  }
  return true;
}

}  // namespace

std::optional<BitmapFile> BitmapFile::Parse(std::string_view bytes, std::string_view checksum,
                                            std::uint32_t objects) {
  constexpr std::size_t kChecksumAt = 12;
  constexpr std::size_t kCommitHeadBytes = 6;
  if (bytes.size() < kChecksumAt || !bytes.starts_with(std::string_view("BITM\0\1", 6)) ||
      (bytes[7] & 1) == 0 || !bytes.substr(kChecksumAt).starts_with(checksum)) {
    return std::nullopt;
  }
  BitmapFile file;
  file.objects_ = objects;
  std::string_view rest = bytes.substr(kChecksumAt + checksum.size());
  for (BitSet& type : file.types_) {
    const std::optional<std::string_view> words = TakeEwah(rest);
    file.entries_.push_back({.words = words.value_or("")});
    std::optional<BitSet> members = file.Expand(file.entries_.size() - 1);
    if (!words || !members) {
      return std::nullopt;
    }
    type = *std::move(members);
  }
  for (std::uint32_t commit = 0; commit < ReadBigEndian32(bytes.substr(8)); ++commit) {
    const std::string_view head = rest.substr(0, kCommitHeadBytes);
    rest.remove_prefix(head.size());
    const std::optional<std::string_view> words = TakeEwah(rest);
    if (!words || static_cast<std::uint8_t>(head[4]) > commit) {
      return std::nullopt;
    }
    file.by_position_.emplace(ReadBigEndian32(head), file.entries_.size());
    file.entries_.push_back({.words = *words, .distance = static_cast<std::uint8_t>(head[4])});
  }
  return file;
}

std::optional<BitSet> BitmapFile::FindReachable(std::uint32_t position) const {
  const auto found = by_position_.find(position);
  return found == by_position_.end() ? std::nullopt : Expand(found->second);
}

std::optional<BitSet> BitmapFile::Expand(std::size_t entry) const {
  std::vector<std::uint64_t> words(objects_ / 64 + 1);
  for (; XorEwah(entries_[entry].words, words); entry -= entries_[entry].distance) {
    if (entries_[entry].distance == 0) {
      BitSet members(std::move(words));
      return members.Next(objects_) == BitSet::kEnd ? std::optional(std::move(members))
                                                    : std::nullopt;
    }
  }
  return std::nullopt;
}

}  // namespace quorate::git
