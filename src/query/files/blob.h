// Reads the content of blobs of any size with bounded memory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "query/common/repo.h"

namespace quorate::query {

// Passes the first `bytes` bytes to `sink`, in pieces of any size. `size` is that of the blob.
Status StreamBlob(Repo& repo, const ObjectId& id, std::uint64_t size, std::uint64_t bytes,
                  const Sink& sink);
// The same for a few bytes.
Result<std::string> ReadBlobStart(Repo& repo, const ObjectId& id, std::uint64_t bytes_max);

// Git's guess: a NUL near the beginning.
bool LooksBinary(std::string_view content);

// What a blob says about a file that Git LFS stores.
struct LfsPointer {
  std::string_view digest;  // SHA-256, in hexadecimal. Points into the content.
  std::int64_t size = 0;
};
inline constexpr std::uint64_t kLfsPointerBytesMax = 200;
std::optional<LfsPointer> ParseLfsPointer(std::string_view content);

}  // namespace quorate::query
