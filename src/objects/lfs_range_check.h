// Checks a part of an LFS file, which its id alone cannot do without reading all of it.
//
// An extended attribute of the file has a checksum for each span, so it follows hard links. It is only a shortcut: if it
// is missing or disagrees, the file is hashed, and that writes it again. See docs/formats/objects.md. Calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "base/result.h"

namespace quorate::objects {

inline constexpr std::size_t kLfsPieceBytes = 1 << 20;

// Returns the value of the attribute. `pieces` are the BlockChecksums of the pieces of a file that was hashed to `id`.
std::string ChecksumLfsSpans(const Sha256Digest& id, std::string_view pieces);
// Returns an empty string for a file without the attribute.
std::string ReadLfsChecksums(const std::string& path);
void WriteLfsChecksums(const std::string& path, const std::string& checksums);

// LfsRangeCheck follows one reader forwards through a file.
class LfsRangeCheck {
 public:
  struct Deps {
    std::function<Result<std::string>(std::uint64_t offset, std::size_t size_max)> read;
    std::function<Status()> hash;  // LfsStore::Check().
  };
  LfsRangeCheck(const Sha256Digest& id, std::uint64_t size, std::string checksums)
      : id_(id), size_(size), checksums_(std::move(checksums)) {}

  // Reads the spans that overlap these bytes, unless an earlier call has. Fails with kCorruption if the file is damaged.
  Status Cover(std::uint64_t begin, std::uint64_t end, const Deps& deps);

 private:
  Sha256Digest id_;
  std::uint64_t size_;
  std::string checksums_;
  std::uint64_t covered_ = 0;
};

}  // namespace quorate::objects
