#include "service/download/compressor.h"

#include <bzlib.h>
#include <fmt/format.h>
#include <zlib.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace quorate::service {
namespace {

constexpr unsigned kCompressorBlockBytes = 64 << 10;

class NoCompressor final : public Compressor {
 public:
  explicit NoCompressor(query::Sink sink) : sink_(std::move(sink)) {}

 private:
  Status Compress(std::string& block, bool /*is_last*/) override { return sink_(block); }

  const query::Sink sink_;
};

class ZlibCompressor final : public Compressor {
 public:
  ZlibCompressor(bool as_gzip, query::Sink sink) : sink_(std::move(sink)) {
    constexpr int kMemoryLevel = 8;
    const int started =
        deflateInit2(&stream_, Z_DEFAULT_COMPRESSION, Z_DEFLATED,
                     as_gzip ? MAX_WBITS + 16 : -MAX_WBITS, kMemoryLevel, Z_DEFAULT_STRATEGY);
    QUORATE_CHECK(started == Z_OK);
  }
  ~ZlibCompressor() override { deflateEnd(&stream_); }

 private:
  Status Compress(std::string& block, bool is_last) override {
    stream_.next_in = reinterpret_cast<Bytef*>(block.data());
    stream_.avail_in = static_cast<uInt>(block.size());
    int code = Z_OK;
    do {
      stream_.next_out = reinterpret_cast<Bytef*>(output_.data());
      stream_.avail_out = kCompressorBlockBytes;
      code = deflate(&stream_, is_last ? Z_FINISH : Z_NO_FLUSH);
      QUORATE_CHECK(code == Z_OK || code == Z_STREAM_END);
      QUORATE_TRY(sink_({output_.data(), output_.size() - stream_.avail_out}));
    } while (is_last ? code != Z_STREAM_END : stream_.avail_in > 0);
    return Ok();
  }

  const query::Sink sink_;
  z_stream stream_{};
  std::array<char, kCompressorBlockBytes> output_{};
};

class Bzip2Compressor final : public Compressor {
 public:
  explicit Bzip2Compressor(query::Sink sink) : sink_(std::move(sink)) {
    constexpr int kLevel = 9;
    const int started = BZ2_bzCompressInit(&stream_, kLevel, 0, 0);
    QUORATE_CHECK(started == BZ_OK);
  }
  ~Bzip2Compressor() override { BZ2_bzCompressEnd(&stream_); }

 private:
  Status Compress(std::string& block, bool is_last) override {
    stream_.next_in = block.data();
    stream_.avail_in = static_cast<unsigned>(block.size());
    int code = BZ_OK;
    do {
      stream_.next_out = output_.data();
      stream_.avail_out = kCompressorBlockBytes;
      code = BZ2_bzCompress(&stream_, is_last ? BZ_FINISH : BZ_RUN);
      QUORATE_CHECK(code >= BZ_OK);
      QUORATE_TRY(sink_({output_.data(), output_.size() - stream_.avail_out}));
    } while (is_last ? code != BZ_STREAM_END : stream_.avail_in > 0);
    return Ok();
  }

  const query::Sink sink_;
  bz_stream stream_{};
  std::array<char, kCompressorBlockBytes> output_{};
};

}  // namespace

std::unique_ptr<Compressor> Compressor::Create(Method method, query::Sink sink) {
  if (method == Method::kNone) {
    return std::make_unique<NoCompressor>(std::move(sink));
  }
  if (method == Method::kBzip2) {
    return std::make_unique<Bzip2Compressor>(std::move(sink));
  }
  return std::make_unique<ZlibCompressor>(method == Method::kGzip, std::move(sink));
}

std::string Compressor::Versions() {
  return fmt::format("zlib {}, bzip2 {}", zlibVersion(), BZ2_bzlibVersion());
}

Status Compressor::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kCompressorBlockBytes - block_.size());
    block_ += part;
    bytes.remove_prefix(part.size());
    if (block_.size() == kCompressorBlockBytes) {
      QUORATE_TRY(Compress(block_, /*is_last=*/false));
      block_.clear();
    }
  }
  return Ok();
}

}  // namespace quorate::service
