// zlib streams, whole and in memory.
//
// libdeflate does the bulk work, because it is faster. zlib validates what clients push, so that the server accepts the same streams as Git.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::git {

// Compresses about as well as Git does by default.
std::string Deflate(std::string_view bytes);
// The fastest level, with a larger result.
std::string DeflateQuickly(std::string_view bytes);

struct Inflated {
  std::string bytes;
  std::size_t consumed = 0;  // Length of the zlib stream at the head of the input.
};

// Inflates the stream at the front of `input`. kInvalidArgument: it does not produce exactly `size`
// bytes, or it is broken or truncated. Allocates at most as much as the input can produce.
Result<Inflated> InflateExactly(std::string_view input, std::size_t size);

// Like InflateExactly(), for a stream that was checked when it was stored.
Result<std::string> InflateStored(std::string_view input, std::size_t size);

// Inflates at most `size_max` bytes from the head of a stream, which may be longer.
Result<std::string> InflateHead(std::string_view input, std::size_t size_max);

// The CRC-32 by which the index of a pack guards an entry. `before` is that of the bytes that precede these.
std::uint32_t Crc32(std::string_view bytes, std::uint32_t before = 0);

}  // namespace quorate::git
