// CRC-32C (Castagnoli; RFC 3720, appendix B.4), which detects damage in stored data.
#pragma once

#include <cstdint>
#include <string_view>

namespace quorate {

// Continues the checksum `before` (0 at the start) with `bytes`.
std::uint32_t Crc32c(std::string_view bytes, std::uint32_t before = 0);

}  // namespace quorate
