// Rewrites HTML from an allow-list, so that nothing in it runs or loads (docs/openapi.yaml).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::query {

inline constexpr std::size_t kHtmlBytesMax = 4 << 20;

// For text, and for the value of an attribute in double quotes.
std::string EscapeHtml(std::string_view text);

// Relative links start at `folder`. Nothing: the result is too long, or its elements are nested more than 100 deep.
// The parser may need any amount of time and memory.
std::optional<std::string> MakeHtmlSafe(std::string_view html, std::string_view folder);

}  // namespace quorate::query
