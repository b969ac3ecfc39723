// Percent-encoding (RFC 3986). A plus sign has no special meaning.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate {

// Escapes all bytes but those in `kept` and those that the RFC calls unreserved.
std::string PercentEncode(std::string_view text, std::string_view kept = "");
// Escapes only '%' and the bytes that are not printable ASCII.
std::string PercentEncodeUnprintable(std::string_view text);

// Returns nothing if an escape is malformed, or stands for one of the bytes in `refused`.
std::optional<std::string> PercentDecode(std::string_view text, std::string_view refused = "");
// Keeps malformed escapes as they are.
std::string PercentDecodeLeniently(std::string_view text);

}  // namespace quorate
