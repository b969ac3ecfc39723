#include "query/browse/markdown.h"

#include <cmark-gfm-core-extensions.h>
#include <cmark-gfm.h>
#include <fmt/format.h>

#include "query/browse/safe_html.h"
#include "query/common/repo.h"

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

// The result has the HTML and the links of the text unchecked. A failed allocation ends the process.
std::string RenderWithCmark(std::string_view text) {
  constexpr int kOptions = CMARK_OPT_UNSAFE | CMARK_OPT_FOOTNOTES;
  cmark_gfm_core_extensions_ensure_registered();
  cmark_parser* const parser = cmark_parser_new(kOptions);
  for (const char* const name : {"table", "strikethrough", "autolink", "tasklist", "tagfilter"}) {
    cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension(name));
  }
  cmark_parser_feed(parser, text.data(), text.size());
  cmark_node* const document = cmark_parser_finish(parser);
  char* const rendered =
      cmark_render_html(document, kOptions, cmark_parser_get_syntax_extensions(parser));
  std::string html = rendered;
  cmark_get_default_mem_allocator()->free(rendered);
  cmark_node_free(document);
  cmark_parser_free(parser);
  return html;
}

}  // namespace

std::optional<std::string> MarkdownToHtml(std::string_view text, std::string_view folder) {
  std::string html = TakeFrontMatter(text);
  html += RenderWithCmark(text);
  return html.size() > kHtmlBytesMax ? std::nullopt : MakeHtmlSafe(html, folder);
}

}  // namespace quorate::query
