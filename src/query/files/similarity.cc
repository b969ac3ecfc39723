#include "query/files/similarity.h"

#include <algorithm>
#include <bit>

#include "query/files/blob.h"

namespace quorate::query {

// Git 2.39 does not count a last chunk that is incomplete.
Fingerprint FingerprintOf(std::string_view content) {
  constexpr std::uint32_t kChunkBytesMax = 64;
  constexpr std::uint32_t kHashes = 107'927;
  constexpr std::uint64_t kHighHalf = 0xffff'ffff'0000'0000;
  const bool is_text = !LooksBinary(content);
  Fingerprint fingerprint;
  fingerprint.reserve(std::min<std::size_t>(content.size() / 40, kHashes));
  std::uint64_t state = 0;
  std::uint32_t length = 0;
  for (std::size_t i = 0; i < content.size(); ++i) {
    const auto byte = static_cast<unsigned char>(content[i]);
    if (byte == '\r' && is_text && content.substr(i + 1).starts_with('\n')) {
      continue;
    }
    state = std::rotl(state, 7);
    state = (state & kHighHalf) | static_cast<std::uint32_t>(state + byte);
    if (++length == kChunkBytesMax || byte == '\n') {
      fingerprint[static_cast<std::uint32_t>(state + (state >> 32) * 97) % kHashes] += length;
      state = length = 0;
    }
  }
  return fingerprint;
}

std::uint64_t SharedBytes(const Fingerprint& one, const Fingerprint& other) {
  std::uint64_t shared = 0;
  for (const auto& [hash, bytes] : one) {
    const auto found = other.find(hash);
    shared += found == other.end() ? 0 : std::min(bytes, found->second);
  }
  return shared;
}

int ScoreOf(std::uint64_t shared_bytes, std::uint64_t size, std::uint64_t other_size) {
  return static_cast<int>(shared_bytes * kFullScore /
                          std::max<std::uint64_t>({size, other_size, 1}));
}

bool SizesAllow(int score, std::uint64_t size, std::uint64_t other_size) {
  return std::min(size, other_size) * kFullScore >=
         std::max(size, other_size) * static_cast<std::uint64_t>(score);
}

void FingerprintIndex::Add(const Fingerprint& file) {
  for (const auto& [hash, bytes] : file) {
    shares_[hash].push_back({.file = files_, .bytes = bytes});
  }
  files_ += 1;
}

std::vector<std::uint64_t> FingerprintIndex::SharedBytes(const Fingerprint& file) const {
  std::vector<std::uint64_t> shared(files_);
  for (const auto& [hash, bytes] : file) {
    if (const auto found = shares_.find(hash); found != shares_.end()) {
      for (const Share& share : found->second) {
        shared[share.file] += std::min(bytes, share.bytes);
      }
    }
  }
  return shared;
}

}  // namespace quorate::query
