// Renders Markdown in a child process that limits its own time and memory.
//
// The child is this program, started again with kMarkdownProcessArgument. Its main() must then call RunMarkdownProcess().
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::query {
class Repo;
}

namespace quorate::service {

class Worker;

inline constexpr std::string_view kMarkdownProcessArgument = "--render-markdown";

// Reads a folder, a NUL and a text from the standard input, and writes HTML. Returns the exit status.
int RunMarkdownProcess();

struct RenderedMarkdown {
  std::string problem;  // Why the text has no HTML; else empty.
  std::string html;
};
// As query::MarkdownToHtml(). Waits for a place among the processes of queries. The node caches the result, also a problem.
Result<RenderedMarkdown> RenderMarkdown(Worker& worker, query::Repo& repo, std::string_view text,
                                        std::string_view folder);

}  // namespace quorate::service
