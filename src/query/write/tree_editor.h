// TreeEditor: changes entries of a tree, and writes the trees that differ.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "query/common/growing_charge.h"
#include "query/common/repo.h"
#include "query/files/tree.h"

namespace quorate::query {

inline constexpr std::uint32_t kPlainFileMode = 0100644;
inline constexpr std::uint32_t kExecutableFileMode = 0100755;

// Keeps the changes, and the entries of the last few folders. All paths are clean and not empty. REQUIRES: the repository's
// objects are a draft.
class TreeEditor {
 public:
  TreeEditor(Repo& repo, const ObjectId& tree) : repo_(repo), tree_(tree) {}

  // The id of a folder that has been changed is outdated.
  Result<std::optional<Entry>> Find(std::string_view path);
  // Replaces whatever has the path, and creates folders. kAlreadyExists: a file is in the place of one of them.
  Status Set(const Entry& entry);
  // Also removes the folders that become empty.
  Status Remove(std::string_view path);
  // Returns the new tree. The editor is spent.
  Result<ObjectId> Finish();

 private:
  struct Item {
    std::uint32_t mode = 0;  // 0: there is no such entry.
    ObjectId id{};
  };
  struct Folder {
    ObjectId tree;  // Before the changes.
    std::map<std::string, Item, std::less<>> changes{};
    std::ptrdiff_t growth = 0;  // In entries.
  };
  struct ParsedTree {
    objects::SharedObject object;
    std::vector<git::TreeEntry> entries{};  // By name, each name once.
  };

  // The result is valid until the next call.
  Result<const std::vector<git::TreeEntry>*> EntriesOf(const ObjectId& tree);
  Result<Item> ItemIn(const Folder& folder, std::string_view name);
  Status Put(Folder& folder, std::string_view name, const Item& item);
  Result<ObjectId> Write(const Folder& folder);
  // The folder that has the last component of the path. Null: it does not exist.
  Result<Folder*> ParentOf(std::string_view path, bool creates);
  void Forget(std::string_view folder);

  Repo& repo_;
  const ObjectId tree_;
  std::map<std::string, Folder, std::less<>> folders_;  // By path; with each one, its parents.
  GrowingCharge folders_charge_;
  std::map<ObjectId, ParsedTree> parsed_;  // Emptied when it is full.
  GrowingCharge parsed_charge_;
};

}  // namespace quorate::query
