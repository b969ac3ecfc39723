#include "query/markdown.h"

#include <fmt/format.h>
#include <md4c-html.h>

#include "query/repo.h"
#include "query/safe_html.h"

namespace quorate::query {
namespace {

std::string_view TakeTrimmedLine(std::string_view& text) {
  const std::string_view line = TakeLine(text);
  return line.substr(0, line.find_last_not_of(" \t\r") + 1);
}

// Removes the settings for a site generator from the front of `text`, and returns them as a block of code.
std::string TakeFrontMatter(std::string_view& text) {
  std::string_view rest = text;
  const std::string_view fence = TakeTrimmedLine(rest);
  if (fence != "---" && fence != "+++") {
    return "";
  }
  for (std::string matter; !rest.empty();) {
    const std::string_view line = TakeTrimmedLine(rest);
    if (line.empty() && matter.empty()) {  // The text begins with a horizontal rule.
      break;
    }
    if (line == fence) {
      text = rest;
      return matter.empty() ? ""
                            : fmt::format("<pre><code class=\"language-{}\">{}</code></pre>\n",
                                          fence == "---" ? "yaml" : "toml", EscapeHtml(matter));
    }
    matter.append(line).append("\n");
  }
  return "";
}

void AppendRendered(const MD_CHAR* piece, MD_SIZE size, void* output) {
  auto& html = *static_cast<std::string*>(output);
  html.append(piece, html.size() <= kHtmlBytesMax ? size : 0);
}

}  // namespace

std::optional<std::string> MarkdownToHtml(std::string_view text, std::string_view folder) {
  std::string html = TakeFrontMatter(text);
  const int failed = md_html(text.data(), static_cast<MD_SIZE>(text.size()), AppendRendered, &html,
                             MD_DIALECT_GITHUB, 0);
  return failed != 0 || html.size() > kHtmlBytesMax ? std::nullopt : MakeHtmlSafe(html, folder);
}

}  // namespace quorate::query
