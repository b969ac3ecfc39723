// BlockChecksums computes the CRC-32C of each block of a stream, so that a reader can check a part of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate {

class BlockChecksums {
 public:
  static constexpr std::size_t kBytes = sizeof(std::uint32_t);

  explicit BlockChecksums(std::size_t block_bytes) : block_bytes_(block_bytes) {}

  void Update(std::string_view bytes);
  // Returns kBytes for each block, big-endian. The last block may be shorter.
  std::string Finish() &&;

 private:
  void EndBlock();

  std::size_t block_bytes_;
  std::string checksums_;
  std::uint32_t checksum_ = 0;
  std::size_t filled_ = 0;
};

std::string ChecksumBlocks(std::string_view bytes, std::size_t block_bytes);

}  // namespace quorate
