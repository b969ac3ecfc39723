#include "base/block_checksums.h"

#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace quorate {

void BlockChecksums::Update(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, block_bytes_ - filled_);
    bytes.remove_prefix(part.size());
    checksum_ = Crc32c(part, checksum_);
    filled_ += part.size();
    if (filled_ == block_bytes_) {
      EndBlock();
    }
  }
}

std::string BlockChecksums::Finish() && {
  if (filled_ > 0) {
    EndBlock();
  }
  return std::move(checksums_);
}

void BlockChecksums::EndBlock() {
  AppendBigEndian32(checksums_, std::exchange(checksum_, 0));
  filled_ = 0;
}

std::string ChecksumBlocks(std::string_view bytes, std::size_t block_bytes) {
  BlockChecksums checksums(block_bytes);
  checksums.Update(bytes);
  return std::move(checksums).Finish();
}

}  // namespace quorate
