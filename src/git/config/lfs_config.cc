#include "git/config/lfs_config.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"

namespace quorate::git {
namespace {

// Reads the syntax of git-config(1), without includes.
class ConfigFileParser {
 public:
  using Variables = std::map<std::string, std::string>;  // The last value of each.

  explicit ConfigFileParser(std::string_view text) : rest_(text) {
    TakePrefix(rest_, "\xef\xbb\xbf");
  }

  std::optional<Variables> Parse() {
    for (Skip(" \t\r\n"); !rest_.empty(); Skip(" \t\r\n")) {
      if (rest_.starts_with('#') || rest_.starts_with(';')) {
        SkipLine();
      } else if (!(TakePrefix(rest_, "[") ? TakeSection() : TakeVariable())) {
        return std::nullopt;
      }
    }
    return std::move(variables_);
  }

 private:
  void Skip(std::string_view set) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(set), rest_.size()));
  }
  void SkipLine() { rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size())); }

  // The end of the text is the end of a line.
  char Take() {
    if (rest_.empty() || TakePrefix(rest_, "\r\n")) {
      return '\n';
    }
    const char c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }

  std::string TakeName(std::string_view punctuation) {
    std::string name;
    while (!rest_.empty() && (std::isalnum(static_cast<unsigned char>(rest_.front())) != 0 ||
                              punctuation.contains(rest_.front()))) {
      name += static_cast<char>(std::tolower(static_cast<unsigned char>(Take())));
    }
    return name;
  }

  bool TakeSection() {
    constexpr std::size_t kBytesMax = 1024;  // Each variable repeats the name.
    section_ = TakeName("-.");
    Skip(" \t");
    if (TakePrefix(rest_, "\"")) {
      section_ += '.';
      for (char c = Take(); c != '"'; c = Take()) {
        section_ += c == '\\' ? Take() : c;
        if (section_.back() == '\n') {
          return false;
        }
      }
    }
    section_.resize(std::min(section_.size(), kBytesMax));
    return !section_.empty() && TakePrefix(rest_, "]");
  }

  bool TakeVariable() {
    const std::string name = TakeName("-");
    Skip(" \t");
    const char next = Take();
    if (name.empty() || (next != '=' && next != '\n')) {
      return false;
    }
    const std::optional<std::string> value = next == '=' ? TakeValue() : std::string();
    variables_[section_ + "." + name] = value.value_or("");
    return value.has_value();
  }

  std::optional<std::string> TakeValue() {
    std::string value;
    std::string spaces;  // They count only between other characters.
    bool is_quoted = false;
    for (char c = Take(); c != '\n'; c = Take()) {
      if (!is_quoted && (c == '#' || c == ';')) {
        SkipLine();
      } else if (!is_quoted && (c == ' ' || c == '\t' || c == '\r')) {
        spaces.append(value.empty() ? 0 : 1, c);
      } else {
        value += std::exchange(spaces, {});
        if (c == '"') {
          is_quoted = !is_quoted;
        } else if (c != '\\') {
          value += c;
        } else if (!TakeEscape(value)) {
          return std::nullopt;
        }
      }
    }
    return is_quoted ? std::nullopt : std::optional(std::move(value));
  }

  bool TakeEscape(std::string& value) {
    constexpr std::string_view kLetters = "tbn\\\"";
    constexpr std::string_view kMeanings = "\t\b\n\\\"";
    const char c = Take();
    const std::size_t at = kLetters.find(c);
    if (at != std::string_view::npos) {
      value += kMeanings[at];
    }
    return at != std::string_view::npos || c == '\n';
  }

  std::string_view rest_;
  std::string section_;
  Variables variables_;
};

// Follows tags and a commit.
Result<std::optional<Object>> FindTopTree(const FindTree& find, ObjectId id) {
  constexpr int kNestedTagsMax = 100;
  for (int depth = 0; depth <= kNestedTagsMax; ++depth) {
    std::optional<Object> object = QUORATE_TRY(find(id));
    if (!object || object->type == ObjectType::kTree) {
      return object;
    }
    if (object->type == ObjectType::kBlob) {
      break;
    }
    id = object->type == ObjectType::kCommit
             ? QUORATE_TRY(ParseCommit(id.format(), object->content)).tree
             : QUORATE_TRY(ParseTag(id.format(), object->content)).target;
  }
  return std::optional<Object>();
}

Result<std::optional<Object>> FindLfsConfigFile(const FindTree& find, const ObjectId& id) {
  const std::optional<Object> tree = QUORATE_TRY(FindTopTree(find, id));
  for (std::string_view rest = tree ? std::string_view(tree->content) : ""; !rest.empty();) {
    const TreeEntry entry = QUORATE_TRY(TakeTreeEntry(id.format(), rest));
    if (entry.name == ".lfsconfig" && (entry.mode & kTypeMask) == kRegularMode) {
      return find(entry.id);
    }
  }
  return std::optional<Object>();
}

}  // namespace

std::vector<std::string> ParseLfsUrls(std::string_view text) {
  constexpr std::size_t kFileBytesMax = 64 << 10;
  if (text.size() > kFileBytesMax) {
    return {};
  }
  std::vector<std::string> urls;
  for (const auto& [name, value] :
       ConfigFileParser(text).Parse().value_or(ConfigFileParser::Variables())) {
    if (!value.empty() && name == "lfs.url") {
      return {value};
    }
    if (!value.empty() && name.starts_with("remote.") && name.ends_with(".lfsurl")) {
      urls.push_back(value);
    }
  }
  return urls;
}

Result<std::vector<std::string>> FindLfsUrls(const FindTree& find, const ObjectId& id) {
  const Result<std::optional<Object>> file = FindLfsConfigFile(find, id);
  if (!file && file.error().code() != Code::kResourceExhausted) {
    return file.error();
  }
  return ParseLfsUrls(file && *file ? std::string_view((*file)->content) : "");
}

}  // namespace quorate::git
