#include "query/files/attributes.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/common/glob.h"
#include "query/common/listing.h"
#include "query/files/tree.h"

namespace quorate::query {
namespace {

constexpr std::string_view kFileName = ".gitattributes";
constexpr std::string_view kSpaces = " \t\r";
constexpr std::string_view kMacro = "[attr]";
constexpr std::size_t kKeptAttributeBytesMax = 1 << 20;
constexpr std::size_t kAttributeNodeBytes = 200;  // Of a map.

struct Line {
  std::string pattern;
  std::string_view settings;
};

// Nothing: Git ignores the line.
std::optional<Line> ParseAttributeLine(std::string_view line) {
  constexpr std::size_t kLineBytesMax = 2048;
  const bool is_long = line.size() >= kLineBytesMax;
  line.remove_prefix(std::min(line.find_first_not_of(kSpaces), line.size()));
  if (is_long || line.empty() || line.starts_with('#')) {
    return std::nullopt;
  }
  std::optional<std::string> pattern = TakeQuotedPath(line);
  if (!pattern) {
    pattern = line.substr(0, line.find_first_of(kSpaces));
    line.remove_prefix(pattern->size());
  }
  return pattern->empty() || pattern->starts_with('!')
             ? std::nullopt
             : std::optional(Line{*std::move(pattern), line});
}

std::string_view TakeLastLine(std::string_view& text) {
  const std::string_view line = text.substr(text.rfind('\n') + 1);
  text.remove_suffix(std::min(line.size() + 1, text.size()));
  return line;
}

bool IsAttributesFile(const Entry& entry) {
  return entry.name() == kFileName && (entry.mode & git::kTypeMask) == git::kRegularMode;
}

Result<objects::SharedObject> ReadAttributesFile(Repo& repo, const ObjectId& blob) {
  constexpr std::uint64_t kBytesMax = 1 << 20;
  if (QUORATE_TRY(repo.ReadInfo(blob)).size > kBytesMax) {
    return objects::SharedObject();
  }
  objects::SharedObject file = QUORATE_TRY(repo.Read(blob, ObjectType::kBlob));
  git::TakePrefix(file.content, "\xef\xbb\xbf");
  return file;
}

// The folders of a tree and its file of attributes, as far as they fit into a window.
Result<ListingCache::Window> IndexForAttributes(Repo& repo, const ObjectId& tree) {
  const Sha256Digest key = ListKey({"attributes", repo.host().ObjectsKey(), tree.ToHex()});
  if (ListingCache::Window known = repo.caches().listings.Find(key, {})) {
    return known;
  }
  ListWriter writer(repo, {}, ReadAhead::kAll);
  const Status walked = WalkTree(repo, tree, "", [&writer](const Entry& entry) -> Result<bool> {
    if (entry.is_folder() || entry.path == kFileName) {
      QUORATE_TRY(writer.Add({entry.path, ListedModeAndId(entry.mode, entry.id)}));
    }
    return false;
  });
  QUORATE_TRY(UntilEnough(walked));
  ListingCache::Window index = writer.Finish(/*ends_list=*/static_cast<bool>(walked));
  repo.caches().listings.Insert(key, index);
  return index;
}

// Without an index each page of a diff would read a wide tree again, and scan it for each folder.
Result<std::optional<Entry>> FindForAttributes(Repo& repo, const ObjectId& tree,
                                               std::string_view name) {
  constexpr std::uint64_t kScannedBytesMax = 16 << 10;
  if (QUORATE_TRY(repo.ReadInfo(tree)).size > kScannedBytesMax) {
    const ListingCache::Window index = QUORATE_TRY(IndexForAttributes(repo, tree));
    if (const std::optional<std::size_t> at = index->Find({.name = name})) {
      std::string_view value = (*index)[*at].value;
      return std::optional(
          Entry{std::string(name), TakeListedNumber(value), TakeListedId(repo, value)});
    }
    if (index->ends_list()) {
      return std::optional<Entry>();
    }
  }
  return FindEntry(repo, tree, name);
}

// `path` is relative to the folder of the pattern's file.
bool Fits(std::string_view pattern, std::string_view path) {
  if (pattern.ends_with('/') != path.ends_with('/') && pattern.ends_with('/')) {
    return false;
  }
  pattern.remove_suffix(pattern.ends_with('/') ? 1 : 0);
  path.remove_suffix(path.ends_with('/') ? 1 : 0);
  if (!pattern.contains('/')) {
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
  GrowingCharge charge;
  QUORATE_TRY(WalkTree(repo, tree, "", [&](const Entry& entry) -> Result<bool> {
    if (IsAttributesFile(entry)) {
      const std::string folder = entry.path.substr(
          0, std::max(entry.path.size(), kFileName.size() + 1) - kFileName.size() - 1);
      objects::SharedObject file = QUORATE_TRY(ReadAttributesFile(repo, entry.id));
      while (!file.content.empty() && bytes <= kBytesMax) {
        const std::optional<Line> line = ParseAttributeLine(TakeLine(file.content));
        if (line && (folder.empty() || !line->pattern.starts_with(kMacro))) {
          const std::string lifted = Lifted(folder, *line);
          QUORATE_TRY(charge.Add(repo, 3 * lifted.size()));
          by_folder[folder] += lifted;
          bytes += lifted.size();
        }
      }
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
    const bool has_value = word.contains('=');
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

Result<std::optional<Entry>> Attributes::FindChild(const ObjectId& tree, std::string_view name) {
  std::pair key(tree, std::string(name));
  if (const auto known = children_.find(key); known != children_.end()) {
    return known->second;
  }
  if (children_bytes_ > kKeptAttributeBytesMax) {
    children_.clear();
    children_bytes_ = 0;
  }
  children_bytes_ += kAttributeNodeBytes + 2 * name.size();
  const std::optional<Entry> entry = QUORATE_TRY(FindForAttributes(repo_, tree, name));
  return children_[std::move(key)] = entry;
}

Result<objects::SharedObject> Attributes::ReadFile(const ObjectId& blob) {
  if (const auto known = files_.find(blob); known != files_.end()) {
    return known->second;
  }
  if (files_bytes_ > kKeptAttributeBytesMax) {
    files_.clear();
    files_bytes_ = 0;
  }
  const objects::SharedObject file = QUORATE_TRY(ReadAttributesFile(repo_, blob));
  files_bytes_ += kAttributeNodeBytes + file.content.size();
  return files_[blob] = file;
}

Result<std::vector<std::pair<std::size_t, ObjectId>>> Attributes::FilesAbove(
    std::string_view path) {
  path.remove_suffix(path.ends_with('/') ? 1 : 0);
  std::vector<std::pair<std::size_t, ObjectId>> files;
  ObjectId tree = tree_;
  for (std::string_view rest = path; !rest.empty();) {
    if (const auto file = QUORATE_TRY(FindChild(tree, kFileName));
        file && IsAttributesFile(*file)) {
      files.emplace_back(path.size() - rest.size(), file->id);
    }
    const std::string_view name = TakeLine(rest, '/');
    const std::optional<Entry> folder =
        rest.empty() ? std::nullopt : QUORATE_TRY(FindChild(tree, name));
    if (!folder || !folder->is_folder()) {
      break;
    }
    tree = folder->id;
  }
  return files;
}

// Only the file at the top defines them.
Status Attributes::LoadMacros() {
  macros_["binary"] = "-diff -merge -text";
  const std::optional<Entry> entry = QUORATE_TRY(FindChild(tree_, kFileName));
  if (!entry || !IsAttributesFile(*entry)) {
    return Ok();
  }
  objects::SharedObject file = QUORATE_TRY(ReadFile(entry->id));
  while (!file.content.empty()) {
    const std::optional<Line> line = ParseAttributeLine(TakeLine(file.content));
    if (line && line->pattern.starts_with(kMacro)) {
      // Apply() may have the settings of all macros open.
      QUORATE_TRY(macros_charge_.Add(
          repo_, kAttributeNodeBytes + sizeof(Values::value_type) * line->settings.size()));
      macros_[line->pattern.substr(kMacro.size())] = line->settings;
    }
  }
  return Ok();
}

// The last setting wins, so they are applied backwards and each name only once.
Status Attributes::Apply(std::string_view text, Values& values, GrowingCharge& charge) const {
  for (auto open = ParseSettings(text); !open.empty();) {
    const auto [name, attribute] = std::move(open.back());
    open.pop_back();
    if (!values.emplace(name, attribute).second) {
      continue;
    }
    QUORATE_TRY(charge.Add(repo_, kAttributeNodeBytes + name.size() + attribute.value.size()));
    if (const auto macro = macros_.find(name);
        attribute.state == Attribute::State::kSet && macro != macros_.end()) {
      const auto settings = ParseSettings(macro->second);
      open.insert(open.end(), settings.begin(), settings.end());
    }
  }
  return Ok();
}

Result<Attributes::Values> Attributes::FindAll(std::string_view path) {
  QUORATE_TRY(macros_.empty() ? LoadMacros() : Ok());
  Values values;
  GrowingCharge charge;
  for (auto files = QUORATE_TRY(FilesAbove(path)); !files.empty(); files.pop_back()) {
    objects::SharedObject file = QUORATE_TRY(ReadFile(files.back().second));
    while (!file.content.empty()) {
      QUORATE_TRY(repo_.Step());
      const std::optional<Line> line = ParseAttributeLine(TakeLastLine(file.content));
      if (line && !line->pattern.starts_with(kMacro) &&
          Fits(line->pattern, path.substr(files.back().first))) {
        QUORATE_TRY(Apply(line->settings, values, charge));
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
  return UseAttributesOf(repo, QUORATE_TRY(TreeOfHead(repo)), command);
}

Status UseAttributesOf(Repo& repo, const ObjectId& tree, GitCommand& command) {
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
