// Converts text from another encoding, with iconv(3).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate {

// Nothing: an encoding is empty or unknown, or does not fit the text.
std::optional<std::string> Transcode(std::string_view text, std::string_view from,
                                     std::string_view to);

// As Git does, it returns the text unchanged if the encoding is empty or unknown, or does not fit the text.
std::string ToUtf8(std::string_view text, std::string_view encoding);

}  // namespace quorate
