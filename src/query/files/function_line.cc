#include "query/files/function_line.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "base/utf8.h"
#include "git/object/parsed_object.h"
#include "query/common/repo.h"

namespace quorate::query {
namespace {

using Quote = std::optional<std::string_view>;

bool BeginsName(std::string_view text) {
  return !text.empty() &&
         (absl::ascii_isalpha(static_cast<unsigned char>(text.front())) || text.front() == '_');
}

std::string_view AfterAny(std::string_view text, std::string_view these) {
  return text.substr(std::min(text.find_first_not_of(these), text.size()));
}

Quote ByDefault(std::string_view line) {
  return BeginsName(line) || line.starts_with('$') ? Quote(line) : std::nullopt;
}

// Whatever begins in the first column, except labels such as "public:".
Quote InCpp(std::string_view line) {
  constexpr std::string_view kSpace = " \t\r\v\f";
  std::string_view rest = line;
  if (git::TakePrefix(rest, "::")) {
    return BeginsName(AfterAny(rest, kSpace)) ? Quote(line) : std::nullopt;
  }
  while (BeginsName(rest) ||
         (!rest.empty() && absl::ascii_isdigit(static_cast<unsigned char>(rest.front())))) {
    rest.remove_prefix(1);
  }
  const bool has_colon = git::TakePrefix(rest, ":");
  rest = AfterAny(rest, kSpace);
  const bool is_label =
      has_colon && (rest.empty() || rest.starts_with("//") || rest.starts_with("/*"));
  return BeginsName(line) && !is_label ? Quote(line) : std::nullopt;
}

bool BeginsWithWord(std::string_view text, std::string_view word) {
  return git::TakePrefix(text, word) && (text.starts_with(' ') || text.starts_with('\t'));
}

Quote InPython(std::string_view line) {
  line = AfterAny(line, " \t");
  const std::string_view rest =
      BeginsWithWord(line, "async") ? AfterAny(line.substr(5), " \t") : line;
  return BeginsWithWord(line, "class") || BeginsWithWord(rest, "def") ? Quote(line) : std::nullopt;
}

Quote InRuby(std::string_view line) {
  line = AfterAny(line, " \t");
  return BeginsWithWord(line, "class") || BeginsWithWord(line, "module") ||
                 BeginsWithWord(line, "def")
             ? Quote(line)
             : std::nullopt;
}

// Git quotes 80 bytes, and ends before the first one that is not UTF-8.
std::string_view Shortened(std::string_view quote) {
  constexpr std::size_t kBytesMax = 80;
  quote = quote.substr(0, kBytesMax);
  quote = quote.substr(0, quote.find_last_not_of(" \t\r\n") + 1);
  std::string_view rest = quote;
  while (!rest.empty() && TakeCodePoint(rest)) {
  }
  return quote.substr(0, quote.size() - rest.size());
}

}  // namespace

FunctionRule FindFunctionRule(std::string_view driver) {
  // The other drivers that gitattributes(5) lists. Git has no rule for any other name.
  static constexpr std::array<std::string_view, 24> kOfGit = {
      "ada",      "bash",   "bibtex", "csharp", "css",  "dts",    "elixir",   "fortran",
      "fountain", "golang", "html",   "ini",    "java", "kotlin", "markdown", "matlab",
      "objc",     "pascal", "perl",   "php",    "r",    "rust",   "scheme",   "tex"};
  if (driver == "cpp" || driver == "python" || driver == "ruby") {
    return driver == "cpp" ? InCpp : driver == "python" ? InPython : InRuby;
  }
  return std::ranges::count(kOfGit, driver) > 0 ? nullptr : ByDefault;
}

std::string_view FunctionLines::Before(std::size_t lines) {
  for (; passed_ < lines && !rest_.empty(); ++passed_) {
    std::string_view line = TakeLine(rest_);
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    last_ = rule_(line).value_or(last_);
  }
  return Shortened(last_);
}

}  // namespace quorate::query
