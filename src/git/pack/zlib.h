// These functions write and read zlib streams.
//
// libdeflate is the fastest library, but it accepts some streams that Git refuses. So it reads only
// streams that Inflater has validated before (docs/decisions/0093).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

struct qc_inflater;

namespace quorate::git {

inline constexpr std::size_t kDeflateRatioMax = 1032;  // 258 bytes from 2 bits.

using ByteSink = std::function<Status(std::string_view)>;

// Compresses about as well as Git does by default.
std::string Deflate(std::string_view bytes);
// The fastest level, with a larger result.
std::string DeflateQuickly(std::string_view bytes);
// Like DeflateQuickly(), but slower and in constant memory.
Status DeflateInto(std::string_view bytes, const ByteSink& sink);

// Inflater inflates a stream piece by piece, and refuses the same streams as Git.
class Inflater {
 public:
  Inflater();

  struct Step {
    std::size_t consumed = 0;
    std::size_t written = 0;
    bool has_ended = false;
  };
  // Works until `input` is used up, `output` is full, or the stream ends. Fails with
  // kInvalidArgument if the stream is broken.
  Result<Step> Inflate(std::string_view input, std::span<char> output);
  // Begins another stream.
  void Reset();

 private:
  const std::unique_ptr<qc_inflater, void (*)(qc_inflater*)> inflater_;
};

// Returns the kInvalidArgument of a stream that is longer or shorter than its entry declares.
Error NotOfDeclaredSize();

struct Inflated {
  std::string bytes;
  std::size_t consumed = 0;  // Length of the zlib stream at the head of the input.
};

// Inflates the stream at the front of `input`. kInvalidArgument: it does not produce exactly `size`
// bytes, or it is broken or truncated. Allocates at most as much as the input can produce.
Result<Inflated> InflateExactly(std::string_view input, std::size_t size);

// Like InflateExactly(), for a stream that was checked when it was stored.
Result<std::string> InflateStored(std::string_view input, std::size_t size);

// Like InflateExactly(), but passes the bytes to `sink` in pieces. Returns the length of the stream.
Result<std::size_t> InflateInto(std::string_view input, std::uint64_t size, const ByteSink& sink);

// Inflates at most `size_max` bytes from the head of a stream, which may be longer.
Result<std::string> InflateHead(std::string_view input, std::size_t size_max);

// The CRC-32 by which the index of a pack guards an entry. `before` is that of the bytes that precede these.
std::uint32_t Crc32(std::string_view bytes, std::uint32_t before = 0);

}  // namespace quorate::git
