#include "query/attributes.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/glob.h"
#include "query/tree.h"

namespace quorate::query {
namespace {

constexpr std::string_view kFileName = ".gitattributes";
constexpr std::string_view kSpaces = " \t\r";
constexpr std::string_view kMacro = "[attr]";

struct Line {
  std::string pattern;
  std::string_view settings;
};

// Takes a string in the quotes of C, as QuotedPath() writes it.
std::optional<std::string> TakeQuoted(std::string_view& text) {
  constexpr std::string_view kSpecial = "\a\b\t\n\v\f\r\"\\";
  constexpr std::string_view kLetters = "abtnvfr\"\\";
  std::string plain;
  for (std::size_t at = 1; text.starts_with('"') && at < text.size(); ++at) {
    unsigned char byte = 0;
    if (text[at] == '"') {
      text.remove_prefix(at + 1);
      return plain;
    }
    if (text[at] != '\\' || at + 1 == text.size()) {
      plain += text[at];
    } else if (const std::size_t letter = kLetters.find(text[++at]);
               letter != std::string_view::npos) {
      plain += kSpecial[letter];
    } else if (at + 3 <= text.size() &&
               std::from_chars(&text[at], &text[at] + 3, byte, 8).ptr == &text[at] + 3) {
      plain += static_cast<char>(byte);
      at += 2;
    } else {
      break;
    }
  }
  return std::nullopt;
}

// Leaves out the lines that Git ignores.
std::vector<Line> SplitLines(std::string_view text) {
  constexpr std::size_t kLineBytesMax = 2048;
  git::TakePrefix(text, "\xef\xbb\xbf");
  std::vector<Line> lines;
  while (!text.empty()) {
    std::string_view line = TakeLine(text);
    const bool is_long = line.size() >= kLineBytesMax;
    line.remove_prefix(std::min(line.find_first_not_of(kSpaces), line.size()));
    if (is_long || line.empty() || line.starts_with('#')) {
      continue;
    }
    std::optional<std::string> pattern = TakeQuoted(line);
    if (!pattern) {
      pattern = line.substr(0, line.find_first_of(kSpaces));
      line.remove_prefix(pattern->size());
    }
    if (!pattern->empty() && !pattern->starts_with('!')) {
      lines.push_back({*std::move(pattern), line});
    }
  }
  return lines;
}

Result<objects::SharedObject> ReadAttributesFile(Repo& repo, const std::optional<Entry>& entry) {
  constexpr std::uint64_t kBytesMax = 1 << 20;
  if (!entry || (entry->mode & git::kTypeMask) != git::kRegularMode ||
      QUORATE_TRY(repo.ReadInfo(entry->id)).size > kBytesMax) {
    return objects::SharedObject();
  }
  return repo.Read(entry->id, ObjectType::kBlob);
}

// `path` is relative to the folder of the pattern's file.
bool Fits(std::string_view pattern, std::string_view path) {
  if (pattern.ends_with('/') != path.ends_with('/') && pattern.ends_with('/')) {
    return false;
  }
  pattern.remove_suffix(pattern.ends_with('/') ? 1 : 0);
  path.remove_suffix(path.ends_with('/') ? 1 : 0);
  if (pattern.find('/') == std::string_view::npos) {
    return MatchesGlob(pattern, path.substr(path.rfind('/') + 1));
  }
  git::TakePrefix(pattern, "/");
  return MatchesGlob(pattern, path);
}

// The same line for a file at the top.
std::string Lifted(std::string_view folder, const Line& line) {
  std::string pattern;
  for (const char c : folder) {
    pattern += IsLiteral({&c, 1}) ? std::string{c} : std::string{'\\', c};
  }
  const bool anywhere = line.pattern.find('/') >= line.pattern.size() - 1;
  pattern += anywhere ? "/**/" : line.pattern.starts_with('/') ? "" : "/";
  pattern = QuotedPath(folder.empty() ? line.pattern : "/" + pattern + line.pattern);
  return fmt::format("{1}{0}{1}{2}\n", pattern, pattern.starts_with('"') ? "" : "\"",
                     line.settings);
}

// All files as one. Deeper files come later, so that they win.
Result<std::string> JoinFiles(Repo& repo, const ObjectId& tree) {
  constexpr std::size_t kEntriesMax = 2'000'000;
  constexpr std::size_t kBytesMax = 16 << 20;
  std::map<std::string, std::string> by_folder;
  std::size_t entries = 0;
  std::size_t bytes = 0;
  QUORATE_TRY(WalkTree(repo, tree, "", [&](const Entry& entry) -> Result<bool> {
    if (entry.name() == kFileName) {
      const std::string folder = entry.path.substr(
          0, std::max(entry.path.size(), kFileName.size() + 1) - kFileName.size() - 1);
      const objects::SharedObject file = QUORATE_TRY(ReadAttributesFile(repo, entry));
      for (const Line& line : SplitLines(file.content)) {
        by_folder[folder] +=
            folder.empty() || !line.pattern.starts_with(kMacro) ? Lifted(folder, line) : "";
      }
      bytes += by_folder[folder].size();
    }
    // Without the rest an archive could show files that it must leave out.
    if (++entries > kEntriesMax || bytes > kBytesMax) {
      return Error(Code::kResourceExhausted,
                   "HEAD has more than 2,000,000 entries, or more than 16 MiB of attributes");
    }
    return true;
  }));
  std::string joined;
  for (const auto& [folder, lines] : by_folder) {
    joined += lines;
  }
  return joined;
}

Result<ObjectId> TreeOfHead(Repo& repo) {
  const std::optional<Ref> head = QUORATE_TRY(repo.host().FindRef("HEAD"));
  return (head ? QUORATE_TRY(repo.Peel(head->id, ObjectType::kTree)) : std::nullopt)
      .value_or(repo.empty_tree());
}

bool IsAttributeName(std::string_view name) {
  return !name.empty() && !name.starts_with('-') && std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '.' || c == '_';
  });
}

// Git ignores the whole line if one name is invalid.
std::vector<std::pair<std::string, Attribute>> ParseSettings(std::string_view text) {
  using State = Attribute::State;
  std::vector<std::pair<std::string, Attribute>> settings;
  for (std::size_t at = 0; (at = text.find_first_not_of(kSpaces, at)) != std::string_view::npos;) {
    std::string_view word = text.substr(at, text.find_first_of(kSpaces, at) - at);
    at += word.size();
    const bool has_value = word.find('=') != std::string_view::npos;
    const State state = git::TakePrefix(word, "-")   ? State::kUnset
                        : git::TakePrefix(word, "!") ? State::kUnspecified
                        : has_value                  ? State::kValue
                                                     : State::kSet;
    const std::string_view name = TakeLine(word, '=');
    if (!IsAttributeName(name)) {
      return {};
    }
    settings.emplace_back(name, Attribute{state, std::string(word)});
  }
  return settings;
}

}  // namespace

Result<Attributes> Attributes::OfHead(Repo& repo) {
  return Attributes(repo, QUORATE_TRY(TreeOfHead(repo)));
}

Result<const std::vector<Attributes::Rule>*> Attributes::RulesIn(std::string_view folder) {
  if (const auto known = rules_.find(folder); known != rules_.end()) {
    return &known->second;
  }
  const std::optional<Entry> entry =
      QUORATE_TRY(FindEntry(repo_, tree_, JoinPath(folder, kFileName)));
  const objects::SharedObject file = QUORATE_TRY(ReadAttributesFile(repo_, entry));
  if (folder.empty()) {
    macros_["binary"] = ParseSettings("-diff -merge -text");
  }
  std::vector<Rule>& rules = rules_[std::string(folder)];
  for (Line& line : SplitLines(file.content)) {
    if (!line.pattern.starts_with(kMacro)) {
      rules.push_back({std::move(line.pattern), ParseSettings(line.settings)});
    } else if (folder.empty()) {
      macros_[line.pattern.substr(kMacro.size())] = ParseSettings(line.settings);
    }
  }
  return &rules;
}

// The last setting wins, so they are applied backwards and each name only once.
void Attributes::Apply(const Settings& settings, Values& values) const {
  for (Settings open = settings; !open.empty();) {
    const auto [name, attribute] = std::move(open.back());
    open.pop_back();
    const auto macro = macros_.find(name);
    if (values.emplace(name, attribute).second && attribute.state == Attribute::State::kSet &&
        macro != macros_.end()) {
      open.insert(open.end(), macro->second.begin(), macro->second.end());
    }
  }
}

Result<Attributes::Values> Attributes::FindAll(std::string_view path) {
  QUORATE_TRY(RulesIn(""));  // It defines the macros.
  Values values;
  for (std::size_t end = path.size() - (path.ends_with('/') ? 1 : 0); end > 0;) {
    const std::size_t slash = path.rfind('/', end - 1);
    end = slash == std::string_view::npos ? 0 : slash;
    const std::vector<Rule>& rules = *QUORATE_TRY(RulesIn(path.substr(0, end)));
    for (auto rule = rules.rbegin(); rule != rules.rend(); ++rule) {
      QUORATE_TRY(repo_.Step());
      if (Fits(rule->pattern, path.substr(slash + 1))) {
        Apply(rule->settings, values);
      }
    }
  }
  return values;
}

Result<Attribute> Attributes::Find(std::string_view path, std::string_view name) {
  const Values values = QUORATE_TRY(FindAll(path));
  const auto found = values.find(name);
  return found == values.end() ? Attribute() : found->second;
}

Status UseAttributes(Repo& repo, GitCommand& command) {
  const ObjectId tree = QUORATE_TRY(TreeOfHead(repo));
  if (const auto known = repo.caches().attributes.Find(tree)) {
    command.attributes = **known;
    return Ok();
  }
  command.attributes = QUORATE_TRY(JoinFiles(repo, tree));
  repo.caches().attributes.Insert(tree, std::make_shared<const std::string>(command.attributes),
                                  command.attributes.size());
  return Ok();
}

}  // namespace quorate::query
