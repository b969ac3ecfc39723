#include "git/pack/zlib.h"

#include <libdeflate.h>
#include <quorate_codecs.h>
#include <zlib.h>

#include <algorithm>
#include <memory>

#include "base/check.h"

namespace quorate::git {
namespace {

constexpr std::size_t kSunkBytesAtOnce = 256 << 10;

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

Inflater::Inflater() : inflater_(qc_inflater_new(), &qc_inflater_free) {
}

Result<Inflater::Step> Inflater::Inflate(std::string_view input, std::span<char> output) {
  const qc_inflated step =
      qc_inflate(inflater_.get(), input.data(), input.size(), output.data(), output.size());
  if (step.is_invalid) {
    return Error(Code::kInvalidArgument, "data is not a valid zlib stream");
  }
  return Step{.consumed = step.consumed, .written = step.written, .has_ended = step.has_ended};
}

void Inflater::Reset() {
  qc_inflater_reset(inflater_.get());
}

Error NotOfDeclaredSize() {
  return {Code::kInvalidArgument, "data does not have its declared size"};
}

std::string Deflate(std::string_view bytes) {
  return DeflateAt<6>(bytes);
}

std::string DeflateQuickly(std::string_view bytes) {
  return DeflateAt<1>(bytes);
}

Status DeflateInto(std::string_view bytes, const ByteSink& sink) {
  z_stream stream{};
  QUORATE_CHECK(deflateInit(&stream, Z_BEST_SPEED) == Z_OK);
  const std::unique_ptr<z_stream, int (*)(z_stream*)> ending(&stream, &deflateEnd);
  std::string buffer(kSunkBytesAtOnce, '\0');
  for (int code = Z_OK; code != Z_STREAM_END;) {
    const std::size_t given = std::min(bytes.size(), kSunkBytesAtOnce);
    // zlib accepts a pointer to const only if it was built that way.
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream.avail_in = static_cast<uInt>(given);
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = kSunkBytesAtOnce;
    code = deflate(&stream, given == bytes.size() ? Z_FINISH : Z_NO_FLUSH);
    QUORATE_CHECK(code == Z_OK || code == Z_STREAM_END);
    bytes.remove_prefix(given - stream.avail_in);
    QUORATE_TRY(sink({buffer.data(), buffer.size() - stream.avail_out}));
  }
  return Ok();
}

Result<std::string> InflateStored(std::string_view input, std::size_t size) {
  thread_local const std::unique_ptr<libdeflate_decompressor, void (*)(libdeflate_decompressor*)>
      decompressor(libdeflate_alloc_decompressor(), &libdeflate_free_decompressor);
  QUORATE_CHECK(decompressor != nullptr);
  if (size / kDeflateRatioMax > input.size()) {
    return Error(Code::kInvalidArgument, "data ends before its declared size");
  }
  std::string bytes;
  bytes.resize_and_overwrite(size, [size](char*, std::size_t) { return size; });
  std::size_t consumed = 0;
  if (libdeflate_zlib_decompress_ex(decompressor.get(), input.data(), input.size(), bytes.data(),
                                    size, &consumed, nullptr) == LIBDEFLATE_SUCCESS) {
    return bytes;
  }
  bytes = {};
  return QUORATE_TRY(InflateExactly(input, size)).bytes;  // Inflater decides, and names the cause.
}

Result<Inflated> InflateExactly(std::string_view input, std::size_t size) {
  if (size / kDeflateRatioMax > input.size()) {
    return Error(Code::kInvalidArgument, "data ends before its declared size");
  }
  Inflated inflated;
  inflated.bytes.reserve(size);
  inflated.consumed = QUORATE_TRY(InflateInto(input, size, [&inflated](std::string_view piece) {
    inflated.bytes += piece;
    return Ok();
  }));
  return inflated;
}

Result<std::size_t> InflateInto(std::string_view input, std::uint64_t size, const ByteSink& sink) {
  Inflater inflater;
  // One byte more than declared reveals a longer stream.
  std::string buffer(std::min<std::uint64_t>(size, kSunkBytesAtOnce) + 1, '\0');
  for (std::string_view rest = input;;) {
    const Inflater::Step step = QUORATE_TRY(inflater.Inflate(rest, buffer));
    rest.remove_prefix(step.consumed);
    if (step.written > size || (step.has_ended && step.written < size)) {
      return NotOfDeclaredSize();
    }
    size -= step.written;
    QUORATE_TRY(sink({buffer.data(), step.written}));
    if (step.has_ended) {
      return input.size() - rest.size();
    }
    if (step.consumed == 0 && step.written == 0) {
      return Error(Code::kInvalidArgument, "data is cut off");
    }
  }
}

// A truncated input is valid here, because the caller may have read only the head.
Result<std::string> InflateHead(std::string_view input, std::size_t size_max) {
  thread_local Inflater inflater;
  inflater.Reset();
  std::string bytes(size_max, '\0');
  bytes.resize(QUORATE_TRY(inflater.Inflate(input, bytes)).written);
  return bytes;
}

std::uint32_t Crc32(std::string_view bytes, std::uint32_t before) {
  return libdeflate_crc32(before, bytes.data(), bytes.size());
}

}  // namespace quorate::git
