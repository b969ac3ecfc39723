// Measures how similar files are, with the same results as the search for renames in Git 2.39.
//
// A file is cut into chunks, which end after a newline or after 64 bytes. Two files share the bytes
// of the chunks that have the same hash, in any order.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace quorate::query {

// The score of equal files.
inline constexpr int kFullScore = 60'000;

// The bytes of a file, by the hash of their chunks. It has at most 107,927 entries.
using Fingerprint = absl::flat_hash_map<std::uint32_t, std::uint32_t>;

Fingerprint FingerprintOf(std::string_view content);
std::uint64_t SharedBytes(const Fingerprint& one, const Fingerprint& other);

int ScoreOf(std::uint64_t shared_bytes, std::uint64_t size, std::uint64_t other_size);
// Whether files of these sizes can reach `score`.
bool SizesAllow(int score, std::uint64_t size, std::uint64_t other_size);

// Compares one file with many. Its cost follows the shared chunks, not the number of pairs.
class FingerprintIndex {
 public:
  static constexpr std::size_t kBytesPerChunk = 48;

  void Add(const Fingerprint& file);
  // Returns one number for each added file, in their order.
  std::vector<std::uint64_t> SharedBytes(const Fingerprint& file) const;

 private:
  struct Share {
    std::uint32_t file;
    std::uint32_t bytes;
  };

  absl::flat_hash_map<std::uint32_t, absl::InlinedVector<Share, 2>> shares_;
  std::uint32_t files_ = 0;
};

}  // namespace quorate::query
