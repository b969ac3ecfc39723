#include "git/internal/pattern_syntax.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "base/utf8.h"
#include "git/object/parsed_object.h"

namespace quorate::git::internal {
namespace {

using TokenKind = PatternToken::Kind;
using CharacterRanges = std::vector<PatternToken::Range>;

constexpr int kRepeatCountMax = 32767;  // RE_DUP_MAX of glibc.

struct NamedClass {
  std::string_view name;
  std::string_view ranges;  // Pairs of first and last.
};
constexpr std::string_view kWordRanges = "09AZ__az";
constexpr std::string_view kSpaceRanges = "\t\r  ";
constexpr auto kNamedClasses = std::to_array<NamedClass>({
    {"alnum", "09AZaz"},
    {"alpha", "AZaz"},
    {"blank", "\t\t  "},
    {"cntrl", "\x01\x1f\x7f\x7f"},
    {"digit", "09"},
    {"graph", "!~"},
    {"lower", "az"},
    {"print", " ~"},
    {"punct", "!/:@[`{~"},
    {"space", kSpaceRanges},
    {"upper", "AZ"},
    {"xdigit", "09AFaf"},
});

void AddPairs(std::string_view pairs, CharacterRanges& ranges) {
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    ranges.emplace_back(pairs[i], pairs[i + 1]);
  }
}

PatternToken LiteralToken(char32_t character) {
  return {.ranges = {{character, character}}};
}

// Takes "NAME" and `end`, as of "[:NAME:]".
std::optional<std::string_view> TakeNameUpTo(std::string_view& rest, std::string_view end) {
  const std::size_t size = rest.find(end);
  if (size == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string_view name = rest.substr(0, size);
  rest.remove_prefix(size + end.size());
  return name;
}

std::optional<char32_t> TakeNamedCharacter(std::string_view& rest, std::string_view end) {
  std::string_view name = TakeNameUpTo(rest, end).value_or("");
  const std::optional<char32_t> character =
      name.empty() ? std::nullopt : std::optional(TakeCharacter(name));
  return name.empty() ? character : std::nullopt;
}

// Takes the first or last character of a range. A backslash is an ordinary character here.
std::optional<char32_t> TakeRangeEnd(std::string_view& rest) {
  if (rest.empty() || rest.starts_with("[:") || rest.starts_with("[=")) {
    return std::nullopt;
  }
  return TakePrefix(rest, "[.") ? TakeNamedCharacter(rest, ".]") : TakeCharacter(rest);
}

bool TakeRange(std::string_view& rest, CharacterRanges& ranges) {
  const std::optional<char32_t> first = TakeRangeEnd(rest);
  const bool has_last = !rest.starts_with("-]") && TakePrefix(rest, "-");
  const std::optional<char32_t> last = has_last ? TakeRangeEnd(rest) : first;
  // A stored pattern may have a range such as [а-Я], which is reversed in letters but not in bytes.
  if (!first || !last || (*last < *first && *last < 0x80)) {
    return false;
  }
  ranges.emplace_back(std::min(*first, *last), std::max(*first, *last));
  return true;
}

bool TakeBracketElement(std::string_view& rest, CharacterRanges& ranges) {
  if (TakePrefix(rest, "[:")) {
    const auto* const found =
        std::ranges::find(kNamedClasses, TakeNameUpTo(rest, ":]").value_or(""), &NamedClass::name);
    if (found != kNamedClasses.end()) {
      AddPairs(found->ranges, ranges);
    }
    return found != kNamedClasses.end();
  }
  if (TakePrefix(rest, "[=")) {
    const std::optional<char32_t> character = TakeNamedCharacter(rest, "=]");
    if (character) {
      ranges.emplace_back(*character, *character);
    }
    return character.has_value();
  }
  return TakeRange(rest, ranges);
}

// After "[". A "]" stands for itself at the beginning, and a "-" there and at the end.
std::optional<PatternToken> TakeBracket(std::string_view& rest) {
  PatternToken set = {.negated = TakePrefix(rest, "^")};
  do {
    const bool stray = !set.ranges.empty() && rest.starts_with('-') && !rest.starts_with("-]");
    if (stray || !TakeBracketElement(rest, set.ranges)) {
      return std::nullopt;
    }
  } while (!TakePrefix(rest, "]"));
  return set;
}

std::optional<int> TakeRepeatCount(std::string_view& rest) {
  std::optional<int> count;
  for (; !rest.empty() && rest.front() >= '0' && rest.front() <= '9'; rest.remove_prefix(1)) {
    count = std::min(kRepeatCountMax + 1, count.value_or(0) * 10 + (rest.front() - '0'));
  }
  return count;
}

// After "{".
std::optional<PatternToken> TakeInterval(std::string_view& rest) {
  const std::optional<int> first = TakeRepeatCount(rest);
  const bool has_comma = TakePrefix(rest, ",") || TakePrefix(rest, "\\,");
  const std::optional<int> max = has_comma ? TakeRepeatCount(rest) : first;
  const int min = first.value_or(0);
  if ((!first && !has_comma) || !TakePrefix(rest, "}") || max.value_or(min) < min ||
      max.value_or(min) > kRepeatCountMax) {
    return std::nullopt;
  }
  return PatternToken{.kind = TokenKind::kRepeat, .min = min, .max = max};
}

// After "\".
std::optional<PatternToken> TakeEscape(std::string_view& rest) {
  if (rest.empty()) {
    return std::nullopt;
  }
  const char name = rest.front();
  const char32_t character = TakeCharacter(rest);
  if (name >= '1' && name <= '9') {
    return PatternToken{.kind = TokenKind::kBackReference, .name = name};
  }
  if (std::string_view("`'bB<>").find(name) != std::string_view::npos) {
    return PatternToken{.kind = TokenKind::kAnchor, .name = name};
  }
  if (std::string_view("wWsS").find(name) != std::string_view::npos) {
    PatternToken set = {.negated = name == 'W' || name == 'S'};
    AddPairs(name == 'w' || name == 'W' ? kWordRanges : kSpaceRanges, set.ranges);
    return set;
  }
  return LiteralToken(character);
}

std::optional<PatternToken> TakePatternToken(std::string_view& rest, bool in_group) {
  switch (const char32_t character = TakeCharacter(rest); character) {
    case '\\':
      return TakeEscape(rest);
    case '[':
      return TakeBracket(rest);
    case '{':
      return TakeInterval(rest);
    case '.':
      return PatternToken{.negated = true};
    case '(':
      return PatternToken{.kind = TokenKind::kOpen};
    case ')':
      return in_group ? PatternToken{.kind = TokenKind::kClose} : LiteralToken(character);
    case '|':
      return PatternToken{.kind = TokenKind::kOr};
    case '*':
      return PatternToken{.kind = TokenKind::kRepeat};
    case '+':
      return PatternToken{.kind = TokenKind::kRepeat, .min = 1};
    case '?':
      return PatternToken{.kind = TokenKind::kRepeat, .max = 1};
    case '^':
    case '$':
      return PatternToken{.kind = TokenKind::kAnchor, .name = static_cast<char>(character)};
    default:
      return LiteralToken(character);
  }
}

bool EndsRepeatably(const PatternTokens& tokens) {
  return !tokens.empty() && tokens.back().kind != TokenKind::kOpen &&
         tokens.back().kind != TokenKind::kOr && tokens.back().kind != TokenKind::kAnchor;
}

}  // namespace

char32_t TakeCharacter(std::string_view& text) {
  if (const std::optional<char32_t> point = TakeCodePoint(text)) {
    return *point;
  }
  const auto byte = static_cast<unsigned char>(text.front());
  text.remove_prefix(1);
  return U'\xDC00' + byte;
}

std::optional<PatternTokens> ParsePattern(std::string_view pattern) {
  PatternTokens tokens;
  int depth = 0;
  while (!pattern.empty()) {
    std::optional<PatternToken> token = TakePatternToken(pattern, depth > 0);
    if (!token || (token->kind == TokenKind::kRepeat && !EndsRepeatably(tokens))) {
      return std::nullopt;
    }
    depth += token->kind == TokenKind::kOpen ? 1 : 0;
    depth -= token->kind == TokenKind::kClose ? 1 : 0;
    tokens.push_back(*std::move(token));
  }
  return depth == 0 && !tokens.empty() ? std::optional(std::move(tokens)) : std::nullopt;
}

}  // namespace quorate::git::internal
