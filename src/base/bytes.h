// Fixed-width integers as bytes, and hexadecimal. Keys are big-endian, so that they sort as
// numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorate {

void AppendBigEndian64(std::string& out, std::uint64_t value);
void AppendBigEndian32(std::string& out, std::uint32_t value);

// REQUIRES: bytes.size() >= 8 (or 4).
std::uint64_t ReadBigEndian64(std::string_view bytes);
std::uint32_t ReadBigEndian32(std::string_view bytes);

std::string HexEncode(std::string_view bytes);

// Returns nullopt unless `hex` is an even number of hexadecimal digits in lower or upper case.
std::optional<std::string> HexDecode(std::string_view hex);

// Skips white space, and takes a text without padding. Returns nothing if it is cut or padded wrongly.
std::optional<std::string> Base64Decode(std::string_view text);
// With padding.
std::string Base64Encode(std::string_view bytes);

// Formats bytes for people: printable ASCII as it is, other bytes as \xNN. Reads at most `size_max`
// bytes of input.
std::string Printable(std::string_view bytes, std::size_t size_max = 200);

}  // namespace quorate
