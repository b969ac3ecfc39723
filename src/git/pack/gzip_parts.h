// Builds gzip streams from parts that are compressed separately, so that a changed part costs only itself. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::git {

// Deflate blocks that refer to no earlier bytes, end at a byte boundary, and do not end the stream.
struct GzipPart {
  std::string blocks;
  std::uint32_t crc = 0;  // Of the text.
  std::size_t size = 0;   // Likewise.
};
// Compresses quickly. REQUIRES: `text` is smaller than 2 GiB.
GzipPart CompressPart(std::string_view text);

// Writes one member of RFC 1952. Not all HTTP clients read a second one.
class GzipWriter {
 public:
  static constexpr std::size_t kFrameBytes = 20;  // What it adds to the blocks of the parts.

  void Append(const GzipPart& part, std::string& out);
  // REQUIRES: a part was appended.
  void Finish(std::string& out) const;

 private:
  bool started_ = false;
  std::uint32_t crc_ = 0;
  std::uint32_t size_ = 0;  // The format keeps only these bits.
};

}  // namespace quorate::git
