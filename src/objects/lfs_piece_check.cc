#include "objects/lfs_piece_check.h"

#include <sys/xattr.h>

#include <algorithm>
#include <utility>

#include "base/block_checksums.h"
#include "base/bytes.h"
#include "base/crc32c.h"

namespace quorate::objects {
namespace {

constexpr const char* kChecksumsAttribute = "user.quorate.crc32c";
constexpr std::size_t kSpansMax = 960;  // The attributes of a file share one block in ext4.

std::uint64_t CountPiecesPerSpan(std::uint64_t pieces) {
  return (pieces + kSpansMax - 1) / kSpansMax;
}

// The id makes the attribute of another file disagree.
std::string ChecksumSpan(const Sha256Digest& id, std::string_view pieces) {
  std::string checksum;
  AppendBigEndian32(checksum, Crc32c(pieces, Crc32c(id.view())));
  return checksum;
}

bool HasChecksum(std::string_view checksums, std::uint64_t index, std::string_view checksum) {
  return index * BlockChecksums::kBytes < checksums.size() &&
         checksums.substr(index * BlockChecksums::kBytes, BlockChecksums::kBytes) == checksum;
}

}  // namespace

std::string ChecksumLfsSpans(const Sha256Digest& id, std::string_view pieces) {
  const std::size_t count = pieces.size() / BlockChecksums::kBytes;
  const std::size_t step = CountPiecesPerSpan(count) * BlockChecksums::kBytes;
  std::string checksums;
  for (std::size_t at = 0; at < pieces.size(); at += step) {
    checksums += ChecksumSpan(id, pieces.substr(at, step));
  }
  return checksums;
}

std::string ReadLfsChecksums(const std::string& path) {
  std::string checksums(kSpansMax * BlockChecksums::kBytes, '\0');
  const auto size =
      ::getxattr(path.c_str(), kChecksumsAttribute, checksums.data(), checksums.size());
  checksums.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  return checksums;
}

// A file of one span needs none, because its hash reads no more.
void WriteLfsChecksums(const std::string& path, const std::string& checksums) {
  if (checksums.size() > BlockChecksums::kBytes && ReadLfsChecksums(path) != checksums) {
    static_cast<void>(
        ::setxattr(path.c_str(), kChecksumsAttribute, checksums.data(), checksums.size(), 0));
  }
}

Result<std::optional<std::string>> LfsPieceCheck::ReadPiece(std::uint64_t number,
                                                            const Read& read) {
  std::optional<std::string> piece = QUORATE_TRY(read(number * kLfsPieceBytes));
  if (size_ <= kLfsPieceBytes) {
    return Sha256(*piece) == id_ ? std::move(piece) : std::nullopt;
  }
  const std::string checksum = ChecksumBlocks(*piece, kLfsPieceBytes);
  const std::uint64_t count = (size_ + kLfsPieceBytes - 1) / kLfsPieceBytes;
  const std::uint64_t per_span = CountPiecesPerSpan(count);
  if (const std::uint64_t span = number / per_span; span != span_) {
    std::string pieces;
    for (std::uint64_t i = span * per_span; i < std::min((span + 1) * per_span, count); ++i) {
      pieces += i == number ? checksum
                            : ChecksumBlocks(QUORATE_TRY(read(i * kLfsPieceBytes)), kLfsPieceBytes);
    }
    if (!HasChecksum(checksums_, span, ChecksumSpan(id_, pieces))) {
      return std::optional<std::string>();
    }
    span_ = span;
    pieces_ = std::move(pieces);
  }
  return HasChecksum(pieces_, number % per_span, checksum) ? std::move(piece) : std::nullopt;
}

}  // namespace quorate::objects
