// Checks each piece of an LFS file, which its id alone cannot do without reading all of it.
//
// An extended attribute of the file has a checksum for each span, so it follows hard links. It is only a shortcut: if it
// is missing or disagrees, the file is hashed, and that writes it again. See docs/formats/objects.md. Calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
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

// LfsPieceCheck returns the pieces of one file to one reader.
class LfsPieceCheck {
 public:
  // Returns the piece that begins at `offset`.
  using Read = std::function<Result<std::string>(std::uint64_t offset)>;

  LfsPieceCheck(const Sha256Digest& id, std::uint64_t size, std::string checksums)
      : id_(id), size_(size), checksums_(std::move(checksums)) {}

  // Returns the piece with this number, or nullopt if the checksums do not confirm it. The first call for a span reads
  // all of it.
  Result<std::optional<std::string>> ReadPiece(std::uint64_t number, const Read& read);

 private:
  Sha256Digest id_;
  std::uint64_t size_;
  std::string checksums_;
  std::optional<std::uint64_t> span_;  // The last span that agreed.
  std::string pieces_;                 // The checksums of its pieces.
};

}  // namespace quorate::objects
