#include "query/common/glob.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::query {
namespace {

using ByteSet = std::bitset<256>;

struct Element {
  enum class Kind : std::uint8_t { kOne, kAnyNumber, kFolders };  // The last is "**/".
  Kind kind = Kind::kOne;
  ByteSet bytes{};
};

bool AddClass(std::string_view name, ByteSet& bytes) {
  using Test = bool (*)(unsigned char);
  static constexpr std::array<std::pair<std::string_view, Test>, 12> kClasses = {
      {{"alnum", absl::ascii_isalnum},
       {"alpha", absl::ascii_isalpha},
       {"blank", absl::ascii_isblank},
       {"cntrl", absl::ascii_iscntrl},
       {"digit", absl::ascii_isdigit},
       {"graph", absl::ascii_isgraph},
       {"lower", absl::ascii_islower},
       {"print", absl::ascii_isprint},
       {"punct", absl::ascii_ispunct},
       {"space", absl::ascii_isspace},
       {"upper", absl::ascii_isupper},
       {"xdigit", absl::ascii_isxdigit}}};
  for (const auto& [known, test] : kClasses) {
    for (std::size_t byte = 0; known == name && byte < bytes.size(); ++byte) {
      bytes[byte] = bytes[byte] || test(static_cast<unsigned char>(byte));
    }
    if (known == name) {
      return true;
    }
  }
  return false;
}

std::optional<unsigned char> TakeByte(std::string_view& pattern) {
  if (pattern.starts_with('\\')) {
    pattern.remove_prefix(1);
  }
  if (pattern.empty()) {
    return std::nullopt;
  }
  const auto byte = static_cast<unsigned char>(pattern.front());
  pattern.remove_prefix(1);
  return byte;
}

void AddOtherCase(ByteSet& bytes) {
  for (unsigned char lower = 'a'; lower <= 'z'; ++lower) {
    const auto upper = static_cast<unsigned char>(absl::ascii_toupper(lower));
    bytes[lower] = bytes[upper] = bytes[lower] || bytes[upper];
  }
}

// `pattern` begins after the opening bracket.
std::optional<ByteSet> TakeBrackets(std::string_view& pattern, bool ignore_case) {
  const bool inverts = pattern.starts_with('!') || pattern.starts_with('^');
  pattern.remove_prefix(inverts ? 1 : 0);
  ByteSet bytes;
  for (bool first = true; first || !pattern.starts_with(']'); first = false) {
    if (const std::size_t end = pattern.find(']'); pattern.starts_with("[:") &&
                                                   end != std::string_view::npos && end > 2 &&
                                                   pattern[end - 1] == ':') {
      if (!AddClass(pattern.substr(2, end - 3), bytes)) {
        return std::nullopt;
      }
      pattern.remove_prefix(end + 1);
      continue;
    }
    const std::optional<unsigned char> low = TakeByte(pattern);
    std::optional<unsigned char> high = low;
    if (pattern.starts_with('-') && !pattern.starts_with("-]")) {
      pattern.remove_prefix(1);
      high = TakeByte(pattern);
    }
    if (!low || !high) {
      return std::nullopt;
    }
    bytes.set(*low);
    for (std::size_t byte = *low; byte <= *high; ++byte) {
      bytes.set(byte);
    }
  }
  pattern.remove_prefix(1);
  if (ignore_case) {
    AddOtherCase(bytes);
  }
  return inverts ? ~bytes : bytes;
}

// `begins_component` is true at the beginning of the pattern and after a slash.
std::optional<Element> TakeElement(std::string_view& pattern, bool begins_component,
                                   GlobOptions options) {
  const ByteSet wild = ByteSet().set().set('/', !options.paths);
  if (const std::size_t stars = std::min(pattern.find_first_not_of('*'), pattern.size());
      stars > 0) {
    pattern.remove_prefix(stars);
    const bool crosses = options.paths && stars > 1 && begins_component;
    if (crosses && pattern.starts_with('/')) {
      pattern.remove_prefix(1);
      return Element{.kind = Element::Kind::kFolders};
    }
    return Element{.kind = Element::Kind::kAnyNumber,
                   .bytes = crosses && pattern.empty() ? ByteSet().set() : wild};
  }
  if (pattern.starts_with('?') || pattern.starts_with('[')) {
    const bool is_any = pattern.starts_with('?');
    pattern.remove_prefix(1);
    const std::optional<ByteSet> bytes = is_any ? wild : TakeBrackets(pattern, options.ignore_case);
    return bytes ? std::optional(Element{.bytes = *bytes & wild}) : std::nullopt;
  }
  const std::optional<unsigned char> byte = TakeByte(pattern);
  if (!byte) {
    return std::nullopt;
  }
  Element element{.bytes = ByteSet().set(*byte)};
  if (options.ignore_case) {
    AddOtherCase(element.bytes);
  }
  return element;
}

// `ends[i]` says whether the elements so far match the first i bytes of the text.
void Advance(const Element& element, std::string_view text, std::string& ends) {
  const auto fits = [&](std::size_t i) {
    return element.bytes[static_cast<unsigned char>(text[i - 1])];
  };
  if (element.kind == Element::Kind::kOne) {
    for (std::size_t i = text.size(); i > 0; --i) {
      ends[i] = static_cast<char>(ends[i - 1] != 0 && fits(i));
    }
    ends[0] = 0;
    return;
  }
  bool begun = ends[0] != 0;
  for (std::size_t i = 1; i <= text.size(); ++i) {
    const bool reached = element.kind == Element::Kind::kFolders ? begun && text[i - 1] == '/'
                                                                 : ends[i - 1] != 0 && fits(i);
    ends[i] = static_cast<char>(ends[i] != 0 || reached);
    begun = begun || ends[i] != 0;
  }
}

}  // namespace

bool MatchesGlob(std::string_view pattern, std::string_view text, GlobOptions options) {
  // Most patterns are names or "*.suffix".
  if (!options.ignore_case && pattern.starts_with('*') && IsLiteral(pattern.substr(1)) &&
      !text.ends_with(pattern.substr(1))) {
    return false;
  }
  const std::string_view prefix = options.ignore_case ? "" : LiteralPrefix(pattern);
  if (!text.starts_with(prefix)) {
    return false;
  }
  text.remove_prefix(prefix.size());
  std::string ends(text.size() + 1, 0);
  ends[0] = 1;
  for (std::string_view rest = pattern.substr(prefix.size()); !rest.empty();) {
    const std::size_t at = pattern.size() - rest.size();
    const std::optional<Element> element =
        TakeElement(rest, at == 0 || pattern[at - 1] == '/', options);
    if (!element || !ends.contains(char{1})) {
      return false;
    }
    Advance(*element, text, ends);
  }
  return ends.back() != 0;
}

}  // namespace quorate::query
