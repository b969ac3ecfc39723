#include "query/files/tree.h"

#include <fmt/format.h>

#include <charconv>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/tree_diff.h"

namespace quorate::query {

std::string JoinPath(std::string_view folder, std::string_view name) {
  std::string path(folder);
  return path.append(folder.empty() ? "" : "/").append(name);
}

std::optional<std::string> CleanPath(std::string_view path) {
  if (path.starts_with('/')) {
    return std::nullopt;
  }
  std::string clean;
  while (!path.empty()) {
    const std::string_view name = TakeLine(path, '/');
    if (name == ".." && clean.empty()) {
      return std::nullopt;
    }
    if (name == "..") {
      const std::size_t slash = clean.rfind('/');
      clean.resize(slash == std::string::npos ? 0 : slash);
    } else if (!name.empty() && name != ".") {
      clean.append(clean.empty() ? "" : "/").append(name);
    }
  }
  return clean;
}

std::string QuotedPath(std::string_view path) {
  constexpr std::string_view kSpecial = "\a\b\t\n\v\f\r\"\\";
  constexpr std::string_view kLetters = "abtnvfr\"\\";
  std::string quoted;
  for (const char c : path) {
    if (const std::size_t at = kSpecial.find(c); at != std::string_view::npos) {
      quoted += {'\\', kLetters[at]};
    } else if (const auto byte = static_cast<unsigned char>(c); byte < ' ' || byte > '~') {
      quoted += fmt::format("\\{:03o}", byte);
    } else {
      quoted += c;
    }
  }
  return quoted.size() == path.size() ? quoted : '"' + quoted + '"';
}

std::optional<std::string> TakeQuotedPath(std::string_view& text) {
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

Result<std::optional<Entry>> FindEntry(Repo& repo, const ObjectId& tree, std::string_view path) {
  Entry found{.path = std::string(path), .mode = git::kDirectoryMode, .id = tree};
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view name = TakeLine(rest, '/');
    if (!found.is_folder()) {
      return std::optional<Entry>();
    }
    const objects::SharedObject folder = QUORATE_TRY(repo.Read(found.id, ObjectType::kTree));
    git::TreeEntry entry;
    for (std::string_view entries = folder.content; entry.name.empty() || entry.name != name;) {
      if (entries.empty()) {
        return std::optional<Entry>();
      }
      entry = QUORATE_TRY(git::TakeTreeEntry(repo.format(), entries));
    }
    found.mode = entry.mode;
    found.id = entry.id;
  }
  return path.ends_with('/') && !found.is_folder() ? std::nullopt : std::optional(std::move(found));
}

Result<std::vector<Entry>> ListFolder(Repo& repo, const ObjectId& tree, std::string_view folder) {
  std::vector<Entry> entries;
  QUORATE_TRY(WalkTree(repo, tree, folder, [&entries](const Entry& entry) -> Result<bool> {
    entries.push_back(entry);
    return false;
  }));
  return entries;
}

Status CheckOpenTrees(std::size_t count, std::size_t bytes) {
  if (count > git::kTreeDepthMax || bytes > git::kOpenTreeBytesMax) {
    return Error(
        Code::kResourceExhausted,
        fmt::format("folders are nested more than {} deep, or have more than {} bytes together",
                    git::kTreeDepthMax, git::kOpenTreeBytesMax));
  }
  return Ok();
}

Status WalkTree(Repo& repo, const ObjectId& tree, std::string_view folder,
                const std::function<Result<bool>(const Entry&)>& visit) {
  struct Level {
    objects::SharedObject rest;
    std::size_t prefix_size;
    std::size_t open_bytes;
  };
  Entry entry{.path = JoinPath(folder, ""), .id = tree};
  std::vector<Level> levels = {
      {QUORATE_TRY(repo.Read(tree, ObjectType::kTree)), entry.path.size(), 0}};
  while (!levels.empty()) {
    Level& level = levels.back();
    if (level.rest.content.empty()) {
      levels.pop_back();
      continue;
    }
    QUORATE_TRY(repo.Step());
    const git::TreeEntry next = QUORATE_TRY(git::TakeTreeEntry(repo.format(), level.rest.content));
    entry.path.resize(level.prefix_size);
    entry.path += next.name;
    entry.mode = next.mode;
    entry.id = next.id;
    if (QUORATE_TRY(visit(entry)) && entry.is_folder()) {
      objects::SharedObject inner = QUORATE_TRY(repo.Read(entry.id, ObjectType::kTree));
      const std::size_t open_bytes = level.open_bytes + inner.content.size() + next.name.size();
      QUORATE_TRY(CheckOpenTrees(levels.size(), open_bytes));
      entry.path += '/';
      levels.push_back({std::move(inner), entry.path.size(), open_bytes});
    }
  }
  return Ok();
}

}  // namespace quorate::query
