#include "git/pack/path_filter.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <limits>

namespace quorate::git {
namespace {

// MurmurHash3 with 32 bits. With `extends_sign`, a byte from 0x80 also sets the bits above it.
std::uint32_t Murmur3(std::uint32_t hash, std::string_view text, bool extends_sign) {
  for (std::size_t at = 0; at < text.size(); at += 4) {
    const std::string_view block = text.substr(at, 4);
    const bool is_whole = block.size() == 4;
    std::uint32_t word = 0;
    for (std::size_t i = 0; i < block.size(); ++i) {
      const std::uint32_t byte = static_cast<std::uint8_t>(block[i]);
      const std::uint32_t bits = (extends_sign && byte >= 0x80 ? byte | ~0xffU : byte) << (8 * i);
      word = is_whole ? word | bits : word ^ bits;
    }
    hash ^= std::rotl(word * 0xcc9e2d51U, 15) * 0x1b873593U;
    hash = is_whole ? std::rotl(hash, 13) * 5 + 0xe6546b64U : hash;
  }
  hash ^= static_cast<std::uint32_t>(text.size());
  hash = (hash ^ hash >> 16) * 0x85ebca6bU;
  hash = (hash ^ hash >> 13) * 0xc2b2ae35U;
  return hash ^ hash >> 16;
}

}  // namespace

PathKey::PathKey(std::string_view path)
    : of_unsigned_(Hash(path, /*extends_sign=*/false)),
      of_signed_(Hash(path, /*extends_sign=*/true)) {
}

PathKey::Hashes PathKey::Hash(std::string_view path, bool extends_sign) {
  return {.first = Murmur3(0x293ae76f, path, extends_sign),
          .stride = Murmur3(0x7e646e2c, path, extends_sign)};
}

std::vector<PathKey> PathKey::WithFolders(std::string_view path) {
  constexpr std::size_t kKeysMax = 8;  // More would hardly rule out another commit.
  std::vector<PathKey> keys;
  path.remove_suffix(path.ends_with('/') ? 1 : 0);
  while (!path.empty() && keys.size() < kKeysMax) {
    keys.emplace_back(path);
    const std::size_t slash = path.rfind('/');
    path = path.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
  return keys;
}

// Version 1 hashes bytes as the `char` of the writing machine, and the file does not record whether that was signed.
bool PathFilter::MayHave(const PathKey& key) const {
  return HasBits(key.of_unsigned_) ||
         (version_ == 1 && key.of_signed_ != key.of_unsigned_ && HasBits(key.of_signed_));
}

bool PathFilter::MayHaveAll(const std::vector<PathKey>& keys) const {
  return std::ranges::all_of(keys, [this](const PathKey& key) { return MayHave(key); });
}

// The filter of a commit with too many changes has all bits set, so it needs no case of its own.
bool PathFilter::HasBits(PathKey::Hashes hashes) const {
  if (bits_.empty() || bits_.size() > std::numeric_limits<std::uint32_t>::max() / 8) {
    return true;
  }
  const auto count = static_cast<std::uint32_t>(bits_.size() * 8);
  for (std::uint32_t i = 0; i < probes_; ++i) {
    const std::uint32_t bit = (hashes.first + i * hashes.stride) % count;
    if ((static_cast<std::uint8_t>(bits_[bit / 8]) & (1U << (bit % 8))) == 0) {
      return false;
    }
  }
  return true;
}

}  // namespace quorate::git
