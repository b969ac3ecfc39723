#include "objects/lfs_range_check.h"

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

Status LfsRangeCheck::Cover(std::uint64_t begin, std::uint64_t end, const Deps& deps) {
  const std::uint64_t span_bytes =
      CountPiecesPerSpan((size_ + kLfsPieceBytes - 1) / kLfsPieceBytes) * kLfsPieceBytes;
  const auto agrees = [&](std::uint64_t span) -> Result<bool> {
    if (checksums_.size() <= span * BlockChecksums::kBytes) {
      return false;
    }
    BlockChecksums pieces(kLfsPieceBytes);
    for (std::uint64_t at = span * span_bytes; at < std::min((span + 1) * span_bytes, size_);
         at += kLfsPieceBytes) {
      pieces.Update(QUORATE_TRY(deps.read(at, kLfsPieceBytes)));
    }
    return checksums_.substr(span * BlockChecksums::kBytes, BlockChecksums::kBytes) ==
           ChecksumSpan(id_, std::move(pieces).Finish());
  };
  while (covered_ < end) {
    const std::uint64_t span = std::max(begin, covered_) / span_bytes;
    if (QUORATE_TRY(agrees(span))) {
      covered_ = (span + 1) * span_bytes;
    } else {
      QUORATE_TRY(deps.hash());
      covered_ = size_;
    }
  }
  return Ok();
}

}  // namespace quorate::objects
