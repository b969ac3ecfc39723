#include "git/internal/pattern_dialects.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace quorate::git::internal {
namespace {

using Kind = PatternToken::Kind;

// RE2 refuses counts within each other whose product is greater.
constexpr std::size_t kRe2CountMax = 1000;

// Also writes surrogates, and code points of up to 21 bits.
void AppendAsUtf8(char32_t point, std::string& text) {
  if (point < 0x80) {
    text += static_cast<char>(point);
    return;
  }
  int following = point < 0x800 ? 1 : (point < 0x10000 ? 2 : 3);
  text += static_cast<char>((0xFF80U >> following) | (point >> (6 * following)));
  while (--following >= 0) {
    text += static_cast<char>(0x80U | ((point >> (6 * following)) & 0x3FU));
  }
}

std::string SpellRepeat(const PatternToken& repeat) {
  return fmt::format("{{{},{}}}", repeat.min, repeat.max ? std::to_string(*repeat.max) : "");
}

bool IsOneCharacter(const PatternToken& set) {
  return !set.negated && set.ranges.size() == 1 && set.ranges[0].first == set.ranges[0].second;
}

bool HasOnlyWordCharacters(const PatternToken& set) {
  return !set.negated && std::ranges::all_of(set.ranges, [](const PatternToken::Range& range) {
    const auto within = [&range](char32_t first, char32_t last) {
      return range.first >= first && range.second <= last;
    };
    return within('0', '9') || within('A', 'Z') || within('_', '_') || within('a', 'z');
  });
}

std::string SetForRe2(const PatternToken& set) {
  if (IsOneCharacter(set)) {
    return fmt::format("\\x{{{:x}}}", std::uint32_t{set.ranges[0].first});
  }
  // No text has U+D800. It keeps RE2 from reading [Aa] as a letter without case, which the release
  // 2022-06-01 merges wrongly with other alternatives.
  std::string text = set.negated ? "[^\\x{d800}" : "[\\x{d800}";
  for (const auto& [first, last] : set.ranges) {
    text += fmt::format("\\x{{{:x}}}-\\x{{{:x}}}", std::uint32_t{first}, std::uint32_t{last});
  }
  return text + "]";
}

// What is known about a place in a pattern, whichever way a match takes to it.
struct PatternPlace {
  bool may_follow_text = false;
  bool may_follow_end = false;         // After "$".
  bool may_follow_word_start = false;  // Right after "\<".
  bool follows_word = false;           // Right after a character of a word.

  PatternPlace Or(const PatternPlace& other) const {
    return {may_follow_text || other.may_follow_text, may_follow_end || other.may_follow_end,
            may_follow_word_start || other.may_follow_word_start,
            follows_word && other.follows_word};
  }
};

// RE2 and glibc agree on anchors in their usual places only:
// - glibc also lets "^" match after a newline that the pattern has taken, and "$" before one.
// - RE2 has no "\<" and "\>". They equal "\b" next to a character of a word.
class Re2Speller {
 public:
  explicit Re2Speller(std::size_t size_max) : size_max_(size_max) {}

  std::optional<Re2Pattern> Spell(const PatternTokens& tokens) {
    for (const PatternToken& token : tokens) {
      ++size_;
      if (!Add(token) || size_ > size_max_) {
        return std::nullopt;
      }
      repeated_ = token.kind == Kind::kRepeat;
    }
    EndAlternative();
    return place_.may_follow_word_start ? std::nullopt : std::optional(Re2Pattern{text_, size_});
  }

 private:
  // A set or a group, with the repeats that follow it.
  struct Piece {
    std::size_t text_before = 0;
    std::size_t size_before = 0;
    PatternPlace start{};
    std::optional<PatternPlace> end{};  // Of its alternatives so far.
    std::size_t count = 1;              // The greatest product of counts in it.
    bool has_anchor = false;
  };

  bool Add(const PatternToken& token) {
    switch (token.kind) {
      case Kind::kSet:
        return AddSet(token);
      case Kind::kRepeat:
        return AddRepeat(token);
      case Kind::kAnchor:
        return AddAnchor(token.name);
      case Kind::kOpen:
        groups_.push_back(BeginPiece());
        text_ += '(';
        return true;
      case Kind::kOr:
        EndAlternative();
        place_ = groups_.back().start;
        text_ += '|';
        return true;
      case Kind::kClose:
        CloseGroup();
        return true;
      case Kind::kBackReference:
        break;
    }
    return false;
  }

  Piece BeginPiece() {
    return {.text_before = text_.size(), .size_before = size_ - 1, .start = place_};
  }

  bool AddSet(const PatternToken& set) {
    const bool word = HasOnlyWordCharacters(set);
    const bool fits = !place_.may_follow_end && (word || !place_.may_follow_word_start);
    last_ = BeginPiece();
    text_ += SetForRe2(set);
    place_ = {.may_follow_text = true, .follows_word = word};
    return fits;
  }

  bool AddRepeat(const PatternToken& repeat) {
    const auto count = static_cast<std::size_t>(std::max(1, repeat.max.value_or(repeat.min)));
    last_.count *= count;
    groups_.back().count = std::max(groups_.back().count, last_.count);
    size_ += (size_ - 1 - last_.size_before) * (count - 1);
    if (repeated_) {
      text_.insert(last_.text_before, "(").append(")");
    }
    text_ += SpellRepeat(repeat);
    place_ = repeat.min == 0 ? place_.Or(last_.start) : place_;
    return last_.count <= kRe2CountMax && (!last_.has_anchor || repeat.max == 1);
  }

  bool AddAnchor(char name) {
    groups_.back().has_anchor = true;
    if (name == '^' || name == '`') {
      text_ += '^';
      return !place_.may_follow_text;
    }
    if (name == '$' || name == '\'') {
      text_ += '$';
      place_.may_follow_end = true;
      return true;
    }
    text_ += "\\b";
    place_.may_follow_word_start = place_.may_follow_word_start || name == '<';
    // RE2 would find "\B" between the bytes of a character.
    return name != 'B' && (name != '>' || place_.follows_word);
  }

  void EndAlternative() {
    Piece& group = groups_.back();
    place_ = group.end ? group.end->Or(place_) : place_;
    group.end = place_;
  }

  void CloseGroup() {
    EndAlternative();
    last_ = groups_.back();
    groups_.pop_back();
    groups_.back().count = std::max(groups_.back().count, last_.count);
    groups_.back().has_anchor = groups_.back().has_anchor || last_.has_anchor;
    text_ += ')';
  }

  const std::size_t size_max_;
  std::string text_;
  std::size_t size_ = 0;
  PatternPlace place_;
  std::vector<Piece> groups_ = {Piece()};  // The whole pattern, and the open groups.
  Piece last_;
  bool repeated_ = false;  // The last token is a repeat.
};

// In C.UTF-8 letters beyond ASCII belong to words. Moved beyond Unicode they do not, and they stay
// distinct. The two highest planes have no letters.
void AppendForRegcomp(char32_t character, std::string& text) {
  const bool moves = character >= 0x80 && character < 0xF0000;
  AppendAsUtf8(moves ? character + 0x110000 : character, text);
}

bool IsAmong(char32_t character, std::string_view ascii) {
  return character < 0x80 && ascii.contains(static_cast<char>(character));
}

void AppendSetForRegcomp(const PatternToken& set, std::string& text) {
  if (set.ranges.empty()) {
    text += '.';
    return;
  }
  if (IsOneCharacter(set)) {
    text += IsAmong(set.ranges[0].first, R"(\.[()*+?{|^$)") ? "\\" : "";
    AppendForRegcomp(set.ranges[0].first, text);
    return;
  }
  text += set.negated ? "[^" : "[";
  for (const auto& [first, last] : set.ranges) {
    for (char32_t character = first; character <= last; ++character) {
      const bool special = IsAmong(character, "[]^-");
      text += special ? "[." : "";
      AppendForRegcomp(character, text);
      text += special ? ".]" : "";
    }
  }
  text += ']';
}

void AppendTokenForRegcomp(const PatternToken& token, std::string& text) {
  switch (token.kind) {
    case Kind::kSet:
      AppendSetForRegcomp(token, text);
      break;
    case Kind::kRepeat:
      text += SpellRepeat(token);
      break;
    case Kind::kOpen:
      text += '(';
      break;
    case Kind::kOr:
      text += '|';
      break;
    case Kind::kClose:
      text += ')';
      break;
    case Kind::kAnchor:
    case Kind::kBackReference:
      text += token.name == '^' || token.name == '$' ? "" : "\\";
      text += token.name;
      break;
  }
}

}  // namespace

std::optional<Re2Pattern> PatternForRe2(const PatternTokens& tokens, std::size_t size_max) {
  return Re2Speller(size_max).Spell(tokens);
}

std::string TextForRe2(std::string_view text) {
  std::string spelled;
  while (!text.empty()) {
    AppendAsUtf8(TakeCharacter(text), spelled);
  }
  return spelled;
}

std::optional<std::string> PatternForRegcomp(const PatternTokens& tokens) {
  std::string text;
  std::size_t listed = 0;
  for (const PatternToken& token : tokens) {
    for (const auto& [first, last] : token.ranges) {
      listed += last - first + 1;
    }
    if (listed > kListedCharactersMax) {
      return std::nullopt;
    }
    AppendTokenForRegcomp(token, text);
  }
  return text;
}

std::string TextForRegcomp(std::string_view text) {
  std::string spelled;
  while (!text.empty()) {
    AppendForRegcomp(TakeCharacter(text), spelled);
  }
  return spelled;
}

}  // namespace quorate::git::internal
