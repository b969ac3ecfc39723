#include "base/secret_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/bytes.h"
#include "base/to_utf8.h"
#include "base/utf8.h"

namespace quorate {
namespace {

// Returns "" unless the file has a byte order mark of UTF-16. A chosen secret may begin like one, but has no NUL.
std::string_view WideEncodingOf(std::string_view file) {
  if (!file.contains('\0')) {
    return "";
  }
  return file.starts_with("\xfe\xff") ? "UTF-16BE" : file.starts_with("\xff\xfe") ? "UTF-16LE" : "";
}

std::string DecodeSecretFile(std::string_view file) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  const std::string text = ToUtf8(file, WideEncodingOf(file));
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

// A byte that is not UTF-8 counts as the replacement character, so it is never trimmed.
char32_t TakeSecretCharacter(std::string_view& text) {
  if (const std::optional<char32_t> point = TakeCodePoint(text)) {
    return *point;
  }
  text.remove_prefix(1);
  return U'\ufffd';
}

bool IsAmongBlanks(char32_t point, Blanks blanks) {
  constexpr std::u32string_view kOfUnicode = U"\u00a0\u2007\u2009\u200b\u202f\u2060\u3000\ufeff";
  return point == ' ' || (point >= '\t' && point <= '\r') ||
         (blanks == Blanks::kUnicode && kOfUnicode.find(point) != std::u32string_view::npos);
}

// A carriage return ends a line only in a file that ends with one and has no line feed.
char LineEndOf(std::string_view text) {
  return text.ends_with('\r') && !text.contains('\n') ? '\r' : '\n';
}

}  // namespace

std::string_view TrimSecret(std::string_view text, Blanks blanks) {
  std::size_t begin = text.size();
  std::size_t end = text.size();
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t at = text.size() - rest.size();
    if (!IsAmongBlanks(TakeSecretCharacter(rest), blanks)) {
      begin = std::min(begin, at);
      end = text.size() - rest.size();
    }
  }
  return text.substr(begin, end - begin);
}

std::vector<std::string> SecretLines(std::string_view file, Blanks blanks) {
  const std::string text = DecodeSecretFile(file);
  const char line_end = LineEndOf(text);
  std::vector<std::string> lines;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find(line_end));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (const std::string_view trimmed = TrimSecret(line, blanks); !trimmed.empty()) {
      lines.emplace_back(trimmed);
    }
  }
  return lines;
}

std::string KeyFileText(std::string_view file) {
  const std::string text = DecodeSecretFile(file);
  if (std::ranges::any_of(text, [](unsigned char c) { return c < '\t'; })) {
    return std::string(file);
  }
  const bool ends_with_returns = LineEndOf(text) == '\r';
  std::string plain;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view before = rest;
    const char32_t point = TakeSecretCharacter(rest);
    if (point == U'\ufeff') {  // A chain of certificates may have the mark of each of its files.
      continue;
    }
    if (point == '\r') {
      plain += ends_with_returns ? "\n" : "";
    } else if (point > ' ' && IsAmongBlanks(point, Blanks::kUnicode)) {
      plain += ' ';
    } else {
      plain += before.substr(0, before.size() - rest.size());
    }
  }
  return plain;
}

std::optional<std::string> RemoveArmour(std::string_view text, std::string_view label) {
  const std::string first = fmt::format("-----BEGIN {}-----", label);
  const std::size_t begin = text.find(first);
  const std::size_t end = text.find(fmt::format("\n-----END {}-----", label), begin);
  if (end == std::string_view::npos) {
    return std::nullopt;
  }
  std::string base64;
  for (std::string_view lines = text.substr(begin + first.size(), end - begin - first.size());
       !lines.empty();) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    if (!line.starts_with('=') && !line.contains(':')) {
      base64 += line.substr(0, line.find_first_of("\r= "));
    }
  }
  return Base64Decode(base64);
}

}  // namespace quorate
