// Keyed hashes (RFC 2104). The results are raw bytes.
#pragma once

#include <string>
#include <string_view>

namespace quorate {

std::string HmacSha256(std::string_view key, std::string_view text);

// Only for receivers of webhooks that know no other.
std::string HmacSha1(std::string_view key, std::string_view text);

}  // namespace quorate
