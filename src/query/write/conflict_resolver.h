// ConflictResolver gives each path that a merge has left in conflict its final version.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "query/common/repo.h"
#include "query/write/merge.h"
#include "query/write/tree_editor.h"

namespace quorate::query {

// Write(), Take() and Remove() each resolve one path. They fail with kInvalidArgument if the path is not open, and with
// kAlreadyExists if a file would replace a folder or lie below a file. REQUIRES: the repository's objects are a draft.
class ConflictResolver {
 public:
  using Paths = std::set<std::string, std::less<>>;

  // Both arguments outlive the resolver.
  ConflictResolver(Repo& repo, const Merged& merged);

  // The paths that are still in conflict.
  const Paths& open() const { return open_; }

  // The file keeps the mode that the merge has given it.
  Status Write(const std::string& path, const ObjectId& blob);
  // Removes the path if that side lacks it. kInvalidArgument also if the merge has put markers into that side.
  Status Take(const std::string& path, ConflictSide::Stage stage);
  Status Remove(const std::string& path);

  // Returns the tree. The resolver is spent. REQUIRES: no path is open.
  Result<ObjectId> Finish();

 private:
  // Returns what the merge has put at the path.
  Result<std::optional<Entry>> Close(const std::string& path);
  Status Replace(const std::optional<Entry>& merged, const Entry& entry);

  Repo& repo_;
  const Merged& merged_;
  TreeEditor editor_;
  Paths open_;
};

}  // namespace quorate::query
