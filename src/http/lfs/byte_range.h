// Parses the header `Range`, and the conditions of a resumed download (RFC 9110). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "http/transport/exchange.h"

namespace quorate::http {

struct ByteRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;  // After the last byte. Equal to `begin`: the file has none of the bytes.

  friend bool operator==(const ByteRange&, const ByteRange&) = default;
};

// Returns nothing if the header is missing or malformed, or has several ranges. The whole file is then the answer.
std::optional<ByteRange> ParseByteRange(std::string_view header, std::uint64_t file_size);
// The same for a request, whose If-Range must be missing or `entity_tag`.
std::optional<ByteRange> RequestedRange(const RequestHead& head, std::string_view entity_tag,
                                        std::uint64_t file_size);

// Whether the request has an If-Match that does not name `entity_tag`. The answer is then 412.
bool FailsIfMatch(const RequestHead& head, std::string_view entity_tag);

// The value of Content-Range, also for an empty range.
std::string ContentRange(ByteRange range, std::uint64_t file_size);

}  // namespace quorate::http
