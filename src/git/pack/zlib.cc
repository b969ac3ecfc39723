#include "git/pack/zlib.h"

#include <libdeflate.h>
#include <zlib.h>

#include <algorithm>
#include <limits>
#include <memory>

#include "base/check.h"

namespace quorate::git {
namespace {

constexpr std::size_t kRatioMax = 1032;  // The highest ratio of deflate: 258 bytes from 2 bits.

unsigned int Bounded(std::size_t size) {
  return static_cast<unsigned int>(
      std::min<std::size_t>(size, std::numeric_limits<unsigned int>::max()));
}

class Inflater {
 public:
  explicit Inflater(std::string_view input) : input_(input) {
    // zlib accepts a pointer to const only if it was built that way.
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
    QUORATE_CHECK(inflateInit(&stream_) == Z_OK);
  }
  ~Inflater() { inflateEnd(&stream_); }
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  // Inflates into `out`. Returns Z_OK if `out` is full and the stream continues, possibly only with
  // its end marker; Z_STREAM_END at the end; otherwise the stream is broken or truncated.
  int Fill(char* out, std::size_t size) {
    std::size_t done = 0;
    while (true) {
      stream_.next_out = reinterpret_cast<Bytef*>(out + done);
      stream_.avail_out = Bounded(size - done);
      stream_.avail_in = Bounded(input_.size() - consumed());
      const uInt space = stream_.avail_out;
      const int code = inflate(&stream_, Z_NO_FLUSH);
      done += space - stream_.avail_out;
      written_ += space - stream_.avail_out;
      if (code != Z_OK || done == size) {
        return code;
      }
    }
  }

  std::size_t consumed() const { return stream_.total_in; }
  std::size_t written() const { return written_; }

 private:
  std::string_view input_;
  z_stream stream_{};
  std::size_t written_ = 0;
};

// Each thread keeps one compressor for each level.
template <int Level>
std::string DeflateAt(std::string_view bytes) {
  thread_local const std::unique_ptr<libdeflate_compressor, void (*)(libdeflate_compressor*)>
      compressor(libdeflate_alloc_compressor(Level), &libdeflate_free_compressor);
  QUORATE_CHECK(compressor != nullptr);
  std::string out(libdeflate_zlib_compress_bound(compressor.get(), bytes.size()), '\0');
  out.resize(libdeflate_zlib_compress(compressor.get(), bytes.empty() ? "" : bytes.data(),
                                      bytes.size(), out.data(), out.size()));
  QUORATE_CHECK(!out.empty());
  return out;
}

}  // namespace

std::string Deflate(std::string_view bytes) {
  return DeflateAt<6>(bytes);
}

std::string DeflateQuickly(std::string_view bytes) {
  return DeflateAt<1>(bytes);
}

Result<std::string> InflateStored(std::string_view input, std::size_t size) {
  thread_local const std::unique_ptr<libdeflate_decompressor, void (*)(libdeflate_decompressor*)>
      decompressor(libdeflate_alloc_decompressor(), &libdeflate_free_decompressor);
  QUORATE_CHECK(decompressor != nullptr);
  if (size / kRatioMax > input.size()) {
    return Error(Code::kInvalidArgument, "data ends before its declared size");
  }
  std::string bytes(size, '\0');
  std::size_t consumed = 0;
  if (libdeflate_zlib_decompress_ex(decompressor.get(), input.data(), input.size(), bytes.data(),
                                    size, &consumed, nullptr) == LIBDEFLATE_SUCCESS) {
    return bytes;
  }
  bytes = {};
  return QUORATE_TRY(InflateExactly(input, size)).bytes;  // zlib decides, and names the cause.
}

Result<Inflated> InflateExactly(std::string_view input, std::size_t size) {
  if (size / kRatioMax > input.size()) {
    return Error(Code::kInvalidArgument, "data ends before its declared size");
  }
  Inflater inflater(input);
  // One byte more than declared reveals a longer stream.
  Inflated inflated;
  inflated.bytes.resize(size + 1);
  const int code = inflater.Fill(inflated.bytes.data(), size + 1);
  if (code == Z_OK || (code == Z_STREAM_END && inflater.written() != size)) {
    return Error(Code::kInvalidArgument, "data does not have its declared size");
  }
  if (code != Z_STREAM_END) {
    return Error(Code::kInvalidArgument,
                 code == Z_BUF_ERROR ? "data is cut off" : "data is not a valid zlib stream");
  }
  inflated.bytes.resize(size);
  inflated.consumed = inflater.consumed();
  return inflated;
}

Result<std::string> InflateHead(std::string_view input, std::size_t size_max) {
  Inflater inflater(input);
  std::string bytes(size_max, '\0');
  const int code = inflater.Fill(bytes.data(), size_max);
  // A truncated input is valid here, because the caller may have read only the head.
  if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR) {
    return Error(Code::kInvalidArgument, "data is not a valid zlib stream");
  }
  bytes.resize(inflater.written());
  return bytes;
}

std::uint32_t Crc32(std::string_view bytes, std::uint32_t before) {
  return libdeflate_crc32(before, bytes.data(), bytes.size());
}

}  // namespace quorate::git
