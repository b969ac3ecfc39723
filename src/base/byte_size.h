// Numbers of bytes, as people write and read them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate {

// "512 bytes", "1.5 MiB"
std::string ReadableSize(std::uint64_t bytes);

// A decimal number, optionally followed by k, m, g or t in either case, which are powers of 1024. Returns nullopt for
// other text, and from 2^63 bytes on.
std::optional<std::uint64_t> ParseByteSize(std::string_view text);

}  // namespace quorate
