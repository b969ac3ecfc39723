#include "git/internal/file_names.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cstddef>

#include "base/utf8.h"

namespace quorate::git::internal {
namespace {

// `text` begins with `word`, which is in lower case.
bool StartsWithWord(std::string_view text, std::string_view word) {
  return text.size() >= word.size() &&
         std::ranges::equal(text.substr(0, word.size()), word, {}, absl::ascii_tolower);
}

// Dots and spaces up to the end, or up to the name of an alternate stream.
bool IsNtfsEnd(std::string_view rest) {
  const std::size_t end = rest.find_first_not_of(" .");
  return end == std::string_view::npos || rest[end] == ':';
}

bool IsNtfsDotGit(std::string_view name) {
  std::size_t size = 0;
  if (StartsWithWord(name, ".git")) {
    size = 4;
  } else if (StartsWithWord(name, "git~1")) {
    size = 5;
  } else {
    return false;
  }
  const std::string_view rest = name.substr(size);
  const std::size_t end = rest.find_first_not_of(" .");
  return IsNtfsEnd(rest) || rest[end] == '\\' || rest[end] == '/';
}

constexpr std::size_t kShortNameSize = 8;
constexpr std::size_t kShortPrefixSize = 6;

// "<prefix>~<number>", 8 characters long. Where the number is longer, the prefix is shorter.
bool IsDigestName(std::string_view name, std::string_view prefix) {
  const std::size_t tilde = name.substr(0, kShortPrefixSize + 1).find('~');
  if (name.size() < kShortNameSize || tilde == std::string_view::npos ||
      !StartsWithWord(name, prefix.substr(0, tilde)) || name[tilde + 1] == '0') {
    return false;
  }
  return std::ranges::all_of(name.substr(tilde + 1, kShortNameSize - tilde - 1),
                             [](char c) { return c >= '0' && c <= '9'; });
}

// "<first 6 characters>~1" to "~4".
bool IsNumberedName(std::string_view name, std::string_view full) {
  return name.size() >= kShortNameSize && StartsWithWord(name, full.substr(0, kShortPrefixSize)) &&
         name[kShortPrefixSize] == '~' && name[kShortPrefixSize + 1] >= '1' &&
         name[kShortPrefixSize + 1] <= '4';
}

bool IsNtfsSettingsFile(std::string_view name, const SettingsFile& file) {
  if (name.starts_with('.') && StartsWithWord(name.substr(1), file.name)) {
    return IsNtfsEnd(name.substr(1 + file.name.size()));
  }
  return (IsNumberedName(name, file.name) || IsDigestName(name, file.short_name)) &&
         IsNtfsEnd(name.substr(kShortNameSize));
}

// Removes a character from the front of `rest` and returns it. 0: `rest` is empty or not UTF-8.
char32_t TakeCharacter(std::string_view& rest) {
  const char32_t character = rest.empty() ? 0 : TakeCodePoint(rest).value_or(0);
  return character == 0xfffe || character == 0xffff ? 0 : character;
}

bool IsIgnoredByHfs(char32_t c) {
  return (c >= 0x200c && c <= 0x200f) || (c >= 0x202a && c <= 0x202e) ||
         (c >= 0x206a && c <= 0x206f) || c == 0xfeff;
}

char32_t TakeHfsCharacter(std::string_view& rest) {
  char32_t character = TakeCharacter(rest);
  while (IsIgnoredByHfs(character)) {
    character = TakeCharacter(rest);
  }
  return character;
}

// Whether the name is a dot followed by `word` in any case.
bool IsHfsDotFile(std::string_view name, std::string_view word) {
  if (TakeHfsCharacter(name) != U'.') {
    return false;
  }
  for (const char wanted : word) {
    const char32_t c = TakeHfsCharacter(name);
    if (c > 127 || absl::ascii_tolower(static_cast<unsigned char>(c)) != wanted) {
      return false;
    }
  }
  const char32_t end = TakeHfsCharacter(name);
  return end == 0 || end == U'/';
}

// Calls `is` with each part of `name` that begins after a backslash.
template <class Predicate>
bool AnyAfterBackslash(std::string_view name, Predicate is) {
  for (std::size_t at = name.find('\\'); at != std::string_view::npos; at = name.find('\\')) {
    name.remove_prefix(at + 1);
    if (is(name)) {
      return true;
    }
  }
  return false;
}

}  // namespace

// HFS+ needs a dot first, perhaps after characters that it ignores. NTFS needs a dot first, a tilde,
// or a backslash before one of those.
bool IsPlainName(std::string_view name) {
  return !name.empty() && name.front() != '.' &&
         absl::ascii_isascii(static_cast<unsigned char>(name.front())) &&
         std::ranges::none_of(name, [](char c) { return c == '~' || c == '\\' || c == '/'; });
}

bool IsDotGit(std::string_view name) {
  return IsHfsDotFile(name, "git") || IsNtfsDotGit(name) || AnyAfterBackslash(name, IsNtfsDotGit);
}

bool IsSettingsFile(std::string_view name, const SettingsFile& file) {
  return IsHfsDotFile(name, file.name) || IsNtfsSettingsFile(name, file);
}

bool IsSettingsFileAfterBackslash(std::string_view name, const SettingsFile& file) {
  return AnyAfterBackslash(
      name, [&file](std::string_view part) { return IsNtfsSettingsFile(part, file); });
}

}  // namespace quorate::git::internal
