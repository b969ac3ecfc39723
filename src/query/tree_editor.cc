#include "query/tree_editor.h"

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

// Git sorts a folder as if its name ended with a slash.
template <class Items>
std::string TreeTextOf(const Items& items) {
  using Pointer = const typename Items::value_type*;
  const auto byte_at = [](Pointer item, std::size_t at) {
    return static_cast<unsigned char>(at < item->first.size()                    ? item->first[at]
                                      : item->second.mode == git::kDirectoryMode ? '/'
                                                                                 : '\0');
  };
  const auto precedes = [&byte_at](Pointer a, Pointer b) {
    const std::size_t common = std::min(a->first.size(), b->first.size());
    const int order = a->first.compare(0, common, b->first, 0, common);
    return order != 0 ? order < 0 : byte_at(a, common) < byte_at(b, common);
  };
  std::vector<Pointer> sorted;
  sorted.reserve(items.size());
  for (const auto& item : items) {
    sorted.push_back(&item);
  }
  if (!std::is_sorted(sorted.begin(), sorted.end(), precedes)) {
    std::sort(sorted.begin(), sorted.end(), precedes);
  }
  std::string text;
  for (const Pointer item : sorted) {
    std::array<char, 12> mode{};
    text.append(mode.data(),
                std::to_chars(mode.data(), mode.data() + mode.size(), item->second.mode, 8).ptr);
    text.append(1, ' ').append(item->first).append(1, '\0').append(item->second.id.raw());
  }
  return text;
}

}  // namespace

Result<TreeEditor::Folder*> TreeEditor::Load(std::string_view path, const ObjectId& tree) {
  if (const auto known = folders_.find(path); known != folders_.end()) {
    return &known->second;
  }
  Folder folder;
  const objects::SharedObject object = QUORATE_TRY(repo_.Read(tree, ObjectType::kTree));
  for (std::string_view rest = object.content; !rest.empty();) {
    const git::TreeEntry entry = QUORATE_TRY(git::TakeTreeEntry(repo_.format(), rest));
    folder.items.emplace_hint(folder.items.end(), entry.name,
                              Item{CanonicalMode(entry.mode), entry.id});
  }
  return &folders_.emplace(path, std::move(folder)).first->second;
}

Result<TreeEditor::Folder*> TreeEditor::ParentOf(std::string_view path, bool creates) {
  Folder* folder = QUORATE_TRY(Load("", tree_));
  for (std::size_t end = path.find('/'); end != std::string_view::npos;
       end = path.find('/', end + 1)) {
    const std::string_view above = path.substr(0, end);
    auto item = folder->items.find(LastNameOf(above));
    if (item == folder->items.end() && creates) {
      item = folder->items.emplace(LastNameOf(above), Item{git::kDirectoryMode, repo_.empty_tree()})
                 .first;
    }
    if (item == folder->items.end() || item->second.mode != git::kDirectoryMode) {
      return creates ? Error(Code::kAlreadyExists,
                             fmt::format("'{}' is not a folder", Printable(above)))
                     : Result<Folder*>(nullptr);
    }
    folder = QUORATE_TRY(Load(above, item->second.id));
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
  if (folder != nullptr) {
    if (const auto item = folder->items.find(LastNameOf(path)); item != folder->items.end()) {
      return std::optional(Entry{std::string(path), item->second.mode, item->second.id});
    }
  }
  return std::optional<Entry>();
}

Status TreeEditor::Set(const Entry& entry) {
  Folder* const folder = QUORATE_TRY(ParentOf(entry.path, /*creates=*/true));
  folder->items.insert_or_assign(std::string(entry.name()), Item{entry.mode, entry.id});
  folder->changed = true;
  Forget(entry.path);
  return Ok();
}

Status TreeEditor::Remove(std::string_view path) {
  for (; !path.empty(); path = FolderOf(path)) {
    Folder* const folder = QUORATE_TRY(ParentOf(path, /*creates=*/false));
    if (folder == nullptr || folder->items.erase(std::string(LastNameOf(path))) == 0) {
      break;
    }
    folder->changed = true;
    Forget(path);
    if (!folder->items.empty()) {
      break;
    }
  }
  return Ok();
}

// A folder's path sorts after its parent's.
Result<ObjectId> TreeEditor::Finish() {
  for (auto it = folders_.rbegin(); it != folders_.rend(); ++it) {
    if (!it->second.changed) {
      continue;
    }
    QUORATE_TRY(repo_.Step());
    const ObjectId id =
        QUORATE_TRY(repo_.objects().Write(ObjectType::kTree, TreeTextOf(it->second.items)));
    if (it->first.empty()) {
      return id;
    }
    Folder& parent = folders_.find(FolderOf(it->first))->second;
    parent.items.find(LastNameOf(it->first))->second.id = id;
    parent.changed = true;
  }
  return tree_;
}

}  // namespace quorate::query
