// Renders GitHub's dialect of Markdown with cmark-gfm.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::query {

// Returns and fails like MakeHtmlSafe(). Some texts need quadratic time, so a server calls it only in a child process.
std::optional<std::string> MarkdownToHtml(std::string_view text, std::string_view folder);

}  // namespace quorate::query
