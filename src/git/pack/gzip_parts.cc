#include "git/pack/gzip_parts.h"

#include <zlib.h>

#include <utility>

#include "base/check.h"
#include "git/pack/zlib.h"

namespace quorate::git {

GzipPart CompressPart(std::string_view text) {
  // Parts are short, and zlib clears its tables for each. So the tables are small.
  constexpr int kRawWindowBits = -12;
  constexpr int kMemoryLevel = 5;
  constexpr std::size_t kFlushBytes = 16;
  z_stream stream{};
  QUORATE_CHECK(deflateInit2(&stream, 1, Z_DEFLATED, kRawWindowBits, kMemoryLevel,
                             Z_DEFAULT_STRATEGY) == Z_OK);
  std::string blocks(deflateBound(&stream, text.size()) + kFlushBytes, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(blocks.data());
  stream.avail_out = static_cast<uInt>(blocks.size());
  QUORATE_CHECK(deflate(&stream, Z_SYNC_FLUSH) == Z_OK && stream.avail_out > 0);
  GzipPart part{
      .blocks = blocks.substr(0, stream.total_out), .crc = Crc32(text), .size = text.size()};
  deflateEnd(&stream);
  return part;
}

void GzipWriter::Append(const GzipPart& part, std::string& out) {
  constexpr std::string_view kGzipHeader("\x1f\x8b\x08\0\0\0\0\0\0\x03", 10);
  if (!std::exchange(started_, true)) {
    out += kGzipHeader;
  }
  out += part.blocks;
  crc_ = static_cast<std::uint32_t>(crc32_combine(crc_, part.crc, static_cast<z_off_t>(part.size)));
  size_ += static_cast<std::uint32_t>(part.size);
}

void GzipWriter::Finish(std::string& out) const {
  constexpr std::string_view kEmptyLastBlock("\x03\0", 2);
  out += kEmptyLastBlock;
  for (const std::uint32_t number : {crc_, size_}) {
    for (int shift = 0; shift < 32; shift += 8) {
      out += static_cast<char>(number >> shift);
    }
  }
}

}  // namespace quorate::git
