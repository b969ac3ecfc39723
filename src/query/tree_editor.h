// TreeEditor: changes entries of a tree, and writes the trees that differ.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "query/repo.h"
#include "query/tree.h"

namespace quorate::query {

// Reads only the folders on the paths that it is given. All paths are clean and not empty. REQUIRES: the repository's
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
    std::uint32_t mode = 0;
    ObjectId id{};
  };
  struct Folder {
    std::map<std::string, Item, std::less<>> items{};
    bool changed = false;
  };

  Result<Folder*> Load(std::string_view path, const ObjectId& tree);
  // The folder that has the last component of the path. Null: it does not exist.
  Result<Folder*> ParentOf(std::string_view path, bool creates);
  void Forget(std::string_view folder);

  Repo& repo_;
  const ObjectId tree_;
  std::map<std::string, Folder, std::less<>> folders_;  // By path; with each one, its parents.
};

}  // namespace quorate::query
