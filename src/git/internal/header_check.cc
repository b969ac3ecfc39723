#include "git/internal/header_check.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>

#include "git/ref_name.h"

namespace quorate::git::internal {
namespace {

// The checks run and end in the same order as in `git fsck`, so that both find the same flaws.

char At(std::string_view text, std::size_t at) {
  return at < text.size() ? text[at] : '\0';
}

bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

// The headers end with an empty line or, without a message, with the end of the last line.
bool AreHeadersRefused(std::string_view content, Flaws& flaws) {
  const std::size_t end = content.find("\n\n");
  const std::size_t nul = content.substr(0, end).find('\0');
  if (nul != std::string_view::npos) {
    return flaws.Found("nulInHeader", "unterminated header: NUL at offset " + std::to_string(nul));
  }
  if (end == std::string_view::npos && !content.ends_with('\n')) {
    return flaws.Found("unterminatedHeader", "unterminated header");
  }
  return false;
}

// "<seconds> <zone>\n", the zone as in +0100.
bool IsDateRefused(std::string_view date, Flaws& flaws) {
  if (At(date, 0) == '0' && At(date, 1) != ' ') {
    return flaws.Found("zeroPaddedDate", "invalid author/committer line - zero-padded date");
  }
  const Timestamp time = ParseTimestamp(date);
  if (time.seconds > static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) {
    return flaws.Found("badDateOverflow",
                       "invalid author/committer line - date causes integer overflow");
  }
  if (time.size == 0 || At(date, time.size) != ' ') {
    return flaws.Found("badDate", "invalid author/committer line - bad date");
  }
  const std::string_view zone = date.substr(time.size + 1);
  constexpr std::size_t kZoneSize = 5;
  if ((At(zone, 0) != '+' && At(zone, 0) != '-') || At(zone, kZoneSize) != '\n' ||
      !std::ranges::all_of(zone.substr(1, kZoneSize - 1), IsDigit)) {
    return flaws.Found("badTimezone", "invalid author/committer line - bad time zone");
  }
  return false;
}

// Removes "<name> <<address>> <date>\n" from the front of `rest`. The name may be empty, but not
// the space after it.
bool IsIdentityRefused(std::string_view& rest, Flaws& flaws) {
  const std::string_view line = rest;
  const std::size_t end = line.find('\n');
  rest = end == std::string_view::npos ? std::string_view() : line.substr(end + 1);
  if (line.starts_with('<')) {
    return flaws.Found("missingNameBeforeEmail",
                       "invalid author/committer line - missing space before email");
  }
  const std::size_t open = line.find_first_of("<>\n");
  if (At(line, open) == '>') {
    return flaws.Found("badName", "invalid author/committer line - bad name");
  }
  if (At(line, open) != '<') {
    return flaws.Found("missingEmail", "invalid author/committer line - missing email");
  }
  if (line[open - 1] != ' ') {
    return flaws.Found("missingSpaceBeforeEmail",
                       "invalid author/committer line - missing space before email");
  }
  const std::size_t close = line.find_first_of("<>\n", open + 1);
  if (At(line, close) != '>') {
    return flaws.Found("badEmail", "invalid author/committer line - bad email");
  }
  if (At(line, close + 1) != ' ') {
    return flaws.Found("missingSpaceBeforeDate",
                       "invalid author/committer line - missing space before date");
  }
  return IsDateRefused(line.substr(close + 2), flaws);
}

bool AreAuthorsRefused(std::string_view& rest, Flaws& flaws) {
  int authors = 0;
  for (; TakePrefix(rest, "author "); ++authors) {
    if (IsIdentityRefused(rest, flaws)) {
      return true;
    }
  }
  if (authors == 0) {
    return flaws.Found("missingAuthor", "invalid format - expected 'author' line");
  }
  return authors > 1 && flaws.Found("multipleAuthors", "invalid format - multiple 'author' lines");
}

}  // namespace

bool IsCommitRefused(std::string_view content, const ParsedCommit& commit, Flaws& flaws) {
  std::string_view rest = commit.rest;
  if (AreHeadersRefused(content, flaws) || AreAuthorsRefused(rest, flaws)) {
    return true;
  }
  if (!TakePrefix(rest, "committer ")) {
    return flaws.Found("missingCommitter", "invalid format - expected 'committer' line");
  }
  if (IsIdentityRefused(rest, flaws)) {
    return true;
  }
  return content.contains('\0') && flaws.Found("nulInCommit", "NUL byte in the commit object body");
}

bool IsTagRefused(std::string_view content, const ParsedTag& tag, Flaws& flaws) {
  if (AreHeadersRefused(content, flaws)) {
    return true;
  }
  if (!IsValidRefName("refs/tags/" + std::string(tag.name)) &&
      flaws.Found("badTagName", "invalid 'tag' name: " + std::string(tag.name))) {
    return true;
  }
  std::string_view rest = tag.rest;
  bool refused = false;
  if (TakePrefix(rest, "tagger ")) {
    refused = IsIdentityRefused(rest, flaws);
  } else if (flaws.Found("missingTaggerEntry", "invalid format - expected 'tagger' line")) {
    return true;
  }
  if (rest.empty() || rest.starts_with('\0') || rest.starts_with('\n')) {
    return refused;
  }
  // Git drops its verdict on the tagger if another header follows.
  return flaws.Found("extraHeaderEntry", "invalid format - extra header(s) after 'tagger'");
}

}  // namespace quorate::git::internal
