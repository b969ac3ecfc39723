// Finds the files that differ between two trees, like `git diff-tree -r`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "git/object/tree_iterator.h"
#include "query/common/growing_charge.h"
#include "query/common/repo.h"
#include "query/files/pathspec.h"

namespace quorate::query {

// One side of a change. A missing side has mode 0 and the zero id.
struct FileVersion {
  std::string path{};
  std::uint32_t mode = 0;
  ObjectId id{};
};

struct Change {
  enum class Kind : char {
    kAdded = 'A',
    kDeleted = 'D',
    kModified = 'M',
    kRenamed = 'R',
    kTypeChanged = 'T'
  };

  Kind kind = Kind::kModified;
  FileVersion before{};
  FileVersion after{};
};

// Counts against the memory budget for as long as it lives.
struct ChangeList : std::vector<Change> {
  GrowingCharge charge{};
};

struct ChangeOptions {
  Pathspec paths{};
  int rename_score =
      0;  // How similar in percent two files must be to count as a rename. 0: there are no renames.
};

// Git's default.
inline constexpr int kRenameScore = 50;
// FindChanges() refuses more with kResourceExhausted.
inline constexpr std::size_t kChangesMax = 1'000'000;

// In the order of the paths. `paths` is from Pathspec::AsPaths().
Status ForEachChange(Repo& repo, const ObjectId& before, const ObjectId& after,
                     const std::vector<std::string>& paths, const Visit<Change>& visit);

// The same with renames and any pathspec. Asks Git for wildcards, and to compare large files.
Result<ChangeList> FindChanges(Repo& repo, const ObjectId& before, const ObjectId& after,
                               const ChangeOptions& options);

// The zero id stands for the empty tree.
Result<git::TreeCursor> OpenTree(Repo& repo, const ObjectId& id);

}  // namespace quorate::query
