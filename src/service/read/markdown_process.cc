#include "service/read/markdown_process.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/time.h>

#include <csignal>
#include <cstdint>
#include <iostream>
#include <optional>
#include <sstream>

#include "env/posix/child_limits.h"
#include "query/browse/markdown.h"
#include "query/browse/safe_html.h"
#include "query/common/listing.h"
#include "service/read/query_child.h"
#include "service/read/worker.h"

namespace quorate::service {
namespace {

constexpr std::uint64_t kMarkdownMemoryBytesMax = 128 << 20;
constexpr int kMarkdownSecondsMax = 2;
constexpr int kMarkdownTooLargeStatus = 3;

// Fails for an end that the text has not caused, because that must not be cached.
Result<std::string> ProblemOfRendering(int status) {
  switch (status) {
    case kMarkdownTooLargeStatus:
      return std::string("its HTML is too long or nested too deeply");
    case 128 + SIGPROF:
      return fmt::format("it needs more than {} seconds to render", kMarkdownSecondsMax);
    case env::kOutOfMemoryStatus:
    case 128 + SIGSEGV:
    case 128 + SIGABRT:
      return std::string("the renderer has run out of memory or failed on it");
    default:
      return Error(Code::kUnavailable,
                   fmt::format("the process for Markdown ended with status {}", status));
  }
}

// Returns the problem, or an empty line and the HTML.
Result<std::string> RenderInChild(Worker& worker, std::string_view input) {
  constexpr std::uint64_t kUsualMemoryFactor = 32;
  const Admission::Grant grant =
      QUORATE_TRY(worker.Admit(WorkClass::kQueryProcess, kUsualMemoryFactor * input.size()));
  env::ChildOptions child;
  child.argv = {"/proc/self/exe", std::string(kMarkdownProcessArgument)};
  child.pipe_stdin = child.pipe_stdout = child.pipe_stderr = true;
  std::string output = "\n";
  const auto append = [&output](std::string_view piece) -> Status {
    output += piece;
    return output.size() - 1 <= query::kHtmlBytesMax
               ? Ok()
               : Error(Code::kInternal, "the process for Markdown has written too much");
  };
  const ProcessControl control{.input = input, .limits = {.nice = grant.limits.nice}};
  const int status = QUORATE_TRY(RunProcesses(worker, {child}, control, append)).status;
  if (status != 0) {
    return ProblemOfRendering(status);
  }
  return output;
}

}  // namespace

int RunMarkdownProcess() {
  const ::itimerval timer = {.it_interval = {},
                             .it_value = {.tv_sec = kMarkdownSecondsMax, .tv_usec = 0}};
  if (!env::ExitBeyondOwnMemory(kMarkdownMemoryBytesMax) ||
      ::setitimer(ITIMER_PROF, &timer, nullptr) != 0) {
    return 1;
  }
  std::ios::sync_with_stdio(false);
  std::ostringstream input;
  input << std::cin.rdbuf();
  ::prctl(PR_SET_DUMPABLE, 0);  // A crash that a user's text causes needs no core dump.
  std::string_view text = input.view();
  const std::string_view folder = TakeLine(text, '\0');
  const std::optional<std::string> html = query::MarkdownToHtml(text, folder);
  if (!html) {
    return kMarkdownTooLargeStatus;
  }
  return (std::cout << *html << std::flush) ? 0 : 1;
}

Result<RenderedMarkdown> RenderMarkdown(Worker& worker, query::Repo& repo, std::string_view text,
                                        std::string_view folder) {
  const std::string input = std::string(folder).append(1, '\0').append(text);
  const std::string value = QUORATE_TRY(
      query::Memoize(repo, {"markdown", input}, [&] { return RenderInChild(worker, input); }));
  std::string_view html = value;
  const std::string_view problem = TakeLine(html);
  return RenderedMarkdown{std::string(problem), std::string(html)};
}

}  // namespace quorate::service
