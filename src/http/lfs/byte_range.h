// Parses the header `Range` (RFC 9110). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::http {

struct ByteRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;  // After the last byte. Equal to `begin`: the file has none of the bytes.

  friend bool operator==(const ByteRange&, const ByteRange&) = default;
};

// Returns nothing if the header is missing or malformed, or has several ranges. The whole file is then the answer.
std::optional<ByteRange> ParseByteRange(std::string_view header, std::uint64_t file_size);

}  // namespace quorate::http
