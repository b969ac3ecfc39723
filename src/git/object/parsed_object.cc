#include "git/object/parsed_object.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

namespace quorate::git {
namespace {

std::optional<std::string_view> TakeWholeLine(std::string_view& rest) {
  const std::size_t end = rest.find('\n');
  if (end == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string_view line = rest.substr(0, end);
  rest.remove_prefix(end + 1);
  return line;
}

bool IsSpace(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r');
}

// Octal digits up to a space. Any number of them: Git lets the number wrap.
bool TakeMode(std::string_view& rest, std::uint32_t& mode) {
  const std::size_t space = rest.find(' ');
  if (space == 0 || space == std::string_view::npos) {
    return false;
  }
  for (const char c : rest.substr(0, space)) {
    if (c < '0' || c > '7') {
      return false;
    }
    mode = (mode << 3) + static_cast<std::uint32_t>(c - '0');
  }
  rest.remove_prefix(space + 1);
  return true;
}

std::string_view TakeDateWord(std::string_view& text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(kBlanks));
  text.remove_prefix(word.size());
  return word;
}

std::optional<ParsedPerson> LastPerson(std::string_view headers, std::string_view key) {
  std::optional<ParsedPerson> person;
  while (const std::optional<HeaderLine> header = TakeHeaderLine(headers)) {
    person = header->key == key ? ParsePerson(header->value) : person;
  }
  return person;
}

std::string_view MessageAfter(std::string_view headers) {
  while (TakeHeaderLine(headers)) {
  }
  return headers.substr(headers.empty() ? 0 : 1);
}

}  // namespace

Error Malformed(std::string_view id, std::string_view what) {
  return {Code::kInvalidArgument, std::string(id) + ": " + std::string(what)};
}

bool TakePrefix(std::string_view& rest, std::string_view prefix) {
  if (!rest.starts_with(prefix)) {
    return false;
  }
  rest.remove_prefix(prefix.size());
  return true;
}

Timestamp ParseTimestamp(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size() && IsSpace(text[at])) {
    ++at;
  }
  const bool negative = at < text.size() && text[at] == '-';
  if (negative || (at < text.size() && text[at] == '+')) {
    ++at;
  }
  constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();
  const std::size_t first = at;
  std::uint64_t value = 0;
  bool overflows = false;
  for (; at < text.size() && text[at] >= '0' && text[at] <= '9'; ++at) {
    const auto digit = static_cast<std::uint64_t>(text[at] - '0');
    overflows = overflows || value > (kMost - digit) / 10;
    value = value * 10 + digit;
  }
  if (at == first) {
    return {};
  }
  return {overflows ? kMost : (negative ? 0 - value : value), at};
}

std::optional<HeaderLine> TakeHeaderLine(std::string_view& rest) {
  const std::string_view line = rest.substr(0, rest.find('\n'));
  if (line.empty()) {
    return std::nullopt;
  }
  rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  const std::size_t key_size = std::min(line.find(' '), line.size() - 1) + 1;
  return HeaderLine{.key = line.substr(0, key_size), .value = line.substr(key_size)};
}

std::optional<std::string_view> FindHeader(std::string_view headers, std::string_view key) {
  while (const std::optional<HeaderLine> header = TakeHeaderLine(headers)) {
    if (header->key == key) {
      return header->value;
    }
  }
  return std::nullopt;
}

ParsedPerson ParsePerson(std::string_view line) {
  const std::size_t open = line.find('<');
  const std::size_t close = line.find('>', open);
  ParsedPerson person{.name = line.substr(0, open)};
  person.name.remove_suffix(person.name.ends_with(' ') ? 1 : 0);
  if (close != std::string_view::npos) {
    person.email = line.substr(open + 1, close - open - 1);
    line.remove_prefix(close + 1);
    person.seconds = TakeDateWord(line);
    const std::string_view zone = TakeDateWord(line);
    person.zone = TakeDateWord(line).empty() ? zone : "";
  }
  return person;
}

std::optional<ParsedPerson> ParsedCommit::Author() const {
  return LastPerson(rest, "author ");
}

std::optional<ParsedPerson> ParsedCommit::Committer() const {
  return LastPerson(rest, "committer ");
}

std::string_view ParsedCommit::Message() const {
  return MessageAfter(rest);
}

std::string_view ParsedCommit::Encoding() const {
  return FindHeader(rest, "encoding ").value_or("");
}

std::uint64_t ParsedCommit::Date() const {
  constexpr std::string_view kAuthor = "author";
  constexpr std::string_view kCommitter = "committer";
  std::string_view lines = rest;
  if (lines.size() <= kAuthor.size() || !lines.starts_with(kAuthor) || !TakeWholeLine(lines) ||
      lines.size() <= kCommitter.size() || !lines.starts_with(kCommitter)) {
    return 0;
  }
  const std::size_t close = lines.find('>');
  if (close == std::string_view::npos) {
    return 0;
  }
  lines.remove_prefix(close + 1);
  // Git requires a byte after the end of the line.
  const std::size_t end = lines.find('\n');
  return end == std::string_view::npos || end + 1 == lines.size() ? 0
                                                                  : ParseTimestamp(lines).seconds;
}

Result<ParsedCommit> ParseCommit(ObjectFormat format, std::string_view content) {
  ParsedCommit commit{.tree = {}, .parents = {}, .rest = content};
  if (!TakePrefix(commit.rest, "tree ")) {
    return Malformed("missingTree", "invalid format - expected 'tree' line");
  }
  const std::optional<ObjectId> tree = TakeHexId(format, commit.rest, '\n');
  if (!tree || commit.rest.empty()) {
    return Malformed("badTreeSha1", "invalid 'tree' line format - bad sha1");
  }
  commit.tree = *tree;
  while (TakePrefix(commit.rest, "parent ")) {
    const std::optional<ObjectId> parent = TakeHexId(format, commit.rest, '\n');
    if (!parent || commit.rest.empty()) {
      return Malformed("badParentSha1", "invalid 'parent' line format - bad sha1");
    }
    commit.parents.push_back(*parent);
  }
  return commit;
}

Result<CommitLinks> ParseCommitLinks(ObjectFormat format, std::string_view content) {
  ParsedCommit commit = QUORATE_TRY(ParseCommit(format, content));
  const std::uint64_t date = commit.Date();
  return CommitLinks{.tree = commit.tree, .parents = std::move(commit.parents), .date = date};
}

std::optional<ParsedPerson> ParsedTag::Tagger() const {
  const std::optional<std::string_view> line = FindHeader(rest, "tagger ");
  return line ? std::optional(ParsePerson(*line)) : std::nullopt;
}

std::string_view ParsedTag::Message() const {
  return MessageAfter(rest);
}

Result<ParsedTag> ParseTag(ObjectFormat format, std::string_view content) {
  std::string_view rest = content;
  if (!TakePrefix(rest, "object ")) {
    return Malformed("missingObject", "invalid format - expected 'object' line");
  }
  const std::optional<ObjectId> target = TakeHexId(format, rest, '\n');
  if (!target) {
    return Malformed("badObjectSha1", "invalid 'object' line format - bad sha1");
  }
  if (!TakePrefix(rest, "type ")) {
    return Malformed("missingTypeEntry", "invalid format - expected 'type' line");
  }
  const std::optional<ObjectType> type = ParseTypeName(TakeWholeLine(rest).value_or(""));
  if (!type) {
    return Malformed("badType", "invalid 'type' value");
  }
  if (!TakePrefix(rest, "tag ")) {
    return Malformed("missingTagEntry", "invalid format - expected 'tag' line");
  }
  const std::optional<std::string_view> name = TakeWholeLine(rest);
  // Git refuses a tag that is too short for a name and a line after it.
  constexpr std::size_t kTagBytesMin = 24;
  if (!name || content.size() < HexSize(format) + kTagBytesMin) {
    return Malformed("missingTag", "invalid format - unexpected end after 'type' line");
  }
  return ParsedTag{.target = *target, .type = *type, .name = *name, .rest = rest};
}

std::uint32_t CanonicalMode(std::uint32_t mode) {
  constexpr std::uint32_t kOwnerExecutes = 0100;
  switch (mode & kTypeMask) {
    case kRegularMode:
      return kRegularMode | ((mode & kOwnerExecutes) != 0 ? 0755U : 0644U);
    case kDirectoryMode:
    case kLinkMode:
      return mode & kTypeMask;
    default:
      return kSubmoduleMode;
  }
}

// Every unknown kind of mode counts as a submodule, as in Git.
std::optional<ObjectType> TreeEntry::type() const {
  switch (mode & kTypeMask) {
    case kDirectoryMode:
      return ObjectType::kTree;
    case kRegularMode:
    case kLinkMode:
      return ObjectType::kBlob;
    default:
      return std::nullopt;
  }
}

Result<TreeEntry> TakeTreeEntry(ObjectFormat format, std::string_view& rest) {
  TreeEntry entry;
  entry.zero_padded = rest.starts_with('0');
  if (!TakeMode(rest, entry.mode)) {
    return Malformed("badTree", "malformed mode in tree entry");
  }
  const std::size_t end = rest.find('\0');
  if (end == std::string_view::npos || rest.size() - end - 1 < RawSize(format)) {
    return Malformed("badTree", "too-short tree object");
  }
  if (end == 0) {
    return Malformed("badTree", "empty filename in tree entry");
  }
  entry.name = rest.substr(0, end);
  entry.id = *ObjectId::FromRaw(format, rest.substr(end + 1, RawSize(format)));
  rest.remove_prefix(end + 1 + RawSize(format));
  return entry;
}

}  // namespace quorate::git
