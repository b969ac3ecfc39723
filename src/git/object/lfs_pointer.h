// The pointer files of Git LFS: small blobs that name a large file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/digest.h"

namespace quorate::git {

// Every pointer has fewer bytes.
inline constexpr std::size_t kLfsPointerBytesEnd = 1024;

// Whether a blob of this size can be a pointer. The id and the keys alone take 100 bytes.
constexpr bool HasSizeOfLfsPointer(std::uint64_t size) {
  return size >= 100 && size < kLfsPointerBytesEnd;
}

struct LfsPointer {
  Sha256Digest id;
  std::uint64_t size = 0;

  friend bool operator==(const LfsPointer&, const LfsPointer&) = default;
};

// 64 hexadecimal digits in lower case.
std::optional<Sha256Digest> ParseLfsId(std::string_view hex);

// Accepts whatever git-lfs would replace with a file: also the two older version lines, extensions, CRLF and blank
// lines. An empty blob is not a pointer.
std::optional<LfsPointer> ParseLfsPointer(std::string_view blob);

// The blob that git-lfs writes.
std::string LfsPointerText(std::string_view hex_id, std::uint64_t size);

}  // namespace quorate::git
