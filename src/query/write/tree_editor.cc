#include "query/write/tree_editor.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/object/parsed_object.h"

namespace quorate::query {
namespace {

std::string_view FolderOf(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

std::string_view LastNameOf(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

constexpr std::size_t kEditorNodeBytes = 200;  // Of a map.

// Git sorts a folder as if its name ended with a slash.
std::string TreeTextOf(std::vector<git::TreeEntry> entries) {
  const auto byte_at = [](const git::TreeEntry& entry, std::size_t at) {
    return static_cast<unsigned char>(at < entry.name.size()              ? entry.name[at]
                                      : entry.mode == git::kDirectoryMode ? '/'
                                                                          : '\0');
  };
  const auto precedes = [&byte_at](const git::TreeEntry& a, const git::TreeEntry& b) {
    const std::size_t common = std::min(a.name.size(), b.name.size());
    const int order = a.name.compare(0, common, b.name, 0, common);
    return order != 0 ? order < 0 : byte_at(a, common) < byte_at(b, common);
  };
  if (!std::is_sorted(entries.begin(), entries.end(), precedes)) {
    std::sort(entries.begin(), entries.end(), precedes);
  }
  std::string text;
  for (const git::TreeEntry& entry : entries) {
    std::array<char, 12> mode{};
    text.append(mode.data(),
                std::to_chars(mode.data(), mode.data() + mode.size(), entry.mode, 8).ptr);
    text.append(1, ' ').append(entry.name).append(1, '\0').append(entry.id.raw());
  }
  return text;
}

}  // namespace

Result<const std::vector<git::TreeEntry>*> TreeEditor::EntriesOf(const ObjectId& tree) {
  constexpr std::size_t kParsedBytesMax = 32 << 20;
  if (const auto known = parsed_.find(tree); known != parsed_.end()) {
    return &known->second.entries;
  }
  if (parsed_charge_.bytes() > kParsedBytesMax) {
    parsed_.clear();
    parsed_charge_ = {};
  }
  ParsedTree parsed{.object = QUORATE_TRY(repo_.Read(tree, ObjectType::kTree))};
  std::vector<git::TreeEntry>& entries = parsed.entries;
  for (std::string_view rest = parsed.object.content; !rest.empty();) {
    git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(repo_.format(), rest));
    entry.mode = CanonicalMode(entry.mode);
    // This covers the copy that Write() makes.
    QUORATE_TRY(parsed_charge_.Add(repo_, 3 * sizeof(entry) + 2 * entry.name.size()));
    entries.push_back(entry);
  }
  if (!std::ranges::is_sorted(entries, {}, &git::TreeEntry::name)) {
    std::ranges::stable_sort(entries, {}, &git::TreeEntry::name);
  }
  entries.erase(std::unique(entries.begin(), entries.end(),
                            [](const auto& a, const auto& b) { return a.name == b.name; }),
                entries.end());
  QUORATE_TRY(repo_.host().Pace());
  return &parsed_.emplace(tree, std::move(parsed)).first->second.entries;
}

Result<TreeEditor::Item> TreeEditor::ItemIn(const Folder& folder, std::string_view name) {
  if (const auto change = folder.changes.find(name); change != folder.changes.end()) {
    return change->second;
  }
  if (folder.tree == repo_.empty_tree()) {
    return Item();
  }
  const std::vector<git::TreeEntry>& entries = *QUORATE_TRY(EntriesOf(folder.tree));
  const auto entry = std::ranges::lower_bound(entries, name, {}, &git::TreeEntry::name);
  return entry != entries.end() && entry->name == name ? Item{entry->mode, entry->id} : Item();
}

Status TreeEditor::Put(Folder& folder, std::string_view name, const Item& item) {
  const Item old = QUORATE_TRY(ItemIn(folder, name));
  folder.growth += (item.mode != 0 ? 1 : 0) - (old.mode != 0 ? 1 : 0);
  folder.changes.insert_or_assign(std::string(name), item);
  return folders_charge_.Add(repo_, kEditorNodeBytes + name.size());
}

Result<TreeEditor::Folder*> TreeEditor::ParentOf(std::string_view path, bool creates) {
  Folder* folder = &folders_.try_emplace("", Folder{tree_}).first->second;
  for (std::size_t end = path.find('/'); end != std::string_view::npos;
       end = path.find('/', end + 1)) {
    const std::string_view above = path.substr(0, end);
    if (const auto known = folders_.find(above); known != folders_.end()) {
      folder = &known->second;
      continue;
    }
    Item item = QUORATE_TRY(ItemIn(*folder, LastNameOf(above)));
    if (item.mode == 0 && creates) {
      item = {git::kDirectoryMode, repo_.empty_tree()};
      QUORATE_TRY(Put(*folder, LastNameOf(above), item));
    }
    if (item.mode != git::kDirectoryMode) {
      return creates ? Error(Code::kAlreadyExists,
                             fmt::format("'{}' is not a folder", Printable(above)))
                     : Result<Folder*>(nullptr);
    }
    QUORATE_TRY(folders_charge_.Add(repo_, kEditorNodeBytes + above.size()));
    folder = &folders_.emplace(above, Folder{item.id}).first->second;
  }
  return folder;
}

void TreeEditor::Forget(std::string_view folder) {
  const std::string name(folder);
  folders_.erase(name);
  folders_.erase(folders_.lower_bound(name + '/'),
                 folders_.lower_bound(name + static_cast<char>('/' + 1)));
}

Result<std::optional<Entry>> TreeEditor::Find(std::string_view path) {
  const Folder* const folder = QUORATE_TRY(ParentOf(path, /*creates=*/false));
  const Item item = folder != nullptr ? QUORATE_TRY(ItemIn(*folder, LastNameOf(path))) : Item();
  return item.mode == 0 ? std::nullopt
                        : std::optional(Entry{std::string(path), item.mode, item.id});
}

Status TreeEditor::Set(const Entry& entry) {
  Folder* const folder = QUORATE_TRY(ParentOf(entry.path, /*creates=*/true));
  QUORATE_TRY(Put(*folder, entry.name(), {entry.mode, entry.id}));
  Forget(entry.path);
  return Ok();
}

Status TreeEditor::Remove(std::string_view path) {
  for (; !path.empty(); path = FolderOf(path)) {
    Folder* const folder = QUORATE_TRY(ParentOf(path, /*creates=*/false));
    if (folder == nullptr || QUORATE_TRY(ItemIn(*folder, LastNameOf(path))).mode == 0) {
      break;
    }
    QUORATE_TRY(Put(*folder, LastNameOf(path), {}));
    Forget(path);
    if (std::ssize(*QUORATE_TRY(EntriesOf(folder->tree))) + folder->growth > 0) {
      break;
    }
  }
  return Ok();
}

Result<ObjectId> TreeEditor::Write(const Folder& folder) {
  const std::vector<git::TreeEntry>& old = *QUORATE_TRY(EntriesOf(folder.tree));
  std::vector<git::TreeEntry> entries;
  entries.reserve(old.size() + folder.changes.size());
  auto next = old.begin();
  for (const auto& [name, item] : folder.changes) {
    for (; next != old.end() && next->name <= name; ++next) {
      if (next->name != name) {
        entries.push_back(*next);
      }
    }
    if (item.mode != 0) {
      entries.push_back({.mode = item.mode, .name = name, .id = item.id});
    }
  }
  entries.insert(entries.end(), next, old.end());
  return repo_.objects().Write(ObjectType::kTree, TreeTextOf(std::move(entries)));
}

// A folder's path sorts after its parent's.
Result<ObjectId> TreeEditor::Finish() {
  for (auto it = folders_.rbegin(); it != folders_.rend(); ++it) {
    if (it->second.changes.empty()) {
      continue;
    }
    QUORATE_TRY(repo_.host().Pace());
    const ObjectId id = QUORATE_TRY(Write(it->second));
    if (it->first.empty()) {
      return id;
    }
    Folder& parent = folders_.find(FolderOf(it->first))->second;
    parent.changes[std::string(LastNameOf(it->first))] = {git::kDirectoryMode, id};
  }
  return tree_;
}

}  // namespace quorate::query
