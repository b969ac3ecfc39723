// Finds the files that differ between trees, like `git diff-tree -r` without renames.
//
// A few small trees can stand for billions of files, so every comparison has a budget. It does not
// recurse, and it keeps only the trees on the way to the current file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::git {

inline constexpr std::size_t kTreeDepthMax = 4096;           // Folders within each other.
inline constexpr std::size_t kOpenTreeBytesMax = 128 << 20;  // Of the trees in memory at once.

// A file, a link or a submodule.
struct FileChange {
  std::string_view path;           // Valid during the call only.
  std::optional<ObjectId> before;  // Nothing: there was none.
  std::optional<ObjectId> after;   // Equal to `before` if only the mode changed.
};
using VisitFile = std::function<Status(const FileChange&)>;

// Nothing: there is no such tree, and it counts as empty. kResourceExhausted: the tree is too large
// to read, which ends the comparison with DiffEnd::kTreeSize.
using FindTree = std::function<Result<std::optional<Object>>(const ObjectId&)>;

// What is left to spend. A comparison subtracts what it uses, so several can share one budget.
struct DiffBudget {
  std::uint64_t trees = 0;       // Trees to read.
  std::uint64_t tree_bytes = 0;  // Their sizes together.
  std::uint64_t files = 0;       // Files to visit.
  std::uint64_t path_bytes = 0;  // Their paths together.
};

// kComplete, or the bound that cut a comparison short. The files visited until then are right.
enum class DiffEnd : std::uint8_t {
  kComplete,
  kDepth,     // kTreeDepthMax.
  kTreeSize,  // kOpenTreeBytesMax, or the limit of FindTree.
  kTrees,     // This and the following: the member of DiffBudget.
  kTreeBytes,
  kFiles,
  kPathBytes,
};

// Visits each file that was added, changed or removed, in the order of the paths. Reads only
// subtrees that differ. Fails like `find` and `changed`, and with kInvalidArgument for a malformed
// tree.
Result<DiffEnd> DiffTrees(const std::optional<ObjectId>& before,
                          const std::optional<ObjectId>& after, const FindTree& find,
                          DiffBudget& budget, const VisitFile& changed);

// The same for the files of `after` that none of the trees `before` has with this path and content.
// Modes do not count, and FileChange::before is not set.
Result<DiffEnd> FindNewFiles(const std::vector<ObjectId>& before, const ObjectId& after,
                             const FindTree& find, DiffBudget& budget, const VisitFile& added);

}  // namespace quorate::git
