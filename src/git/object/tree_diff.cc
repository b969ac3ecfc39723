#include "git/object/tree_diff.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "git/object/tree_iterator.h"

namespace quorate::git {
namespace {

// Reads the trees for a TreeIterator, and charges the budget.
class TreeComparison {
 public:
  enum class Visits : std::uint8_t { kAllChanges, kNewFiles };  // kAllChanges: one old tree.

  TreeComparison(Visits visits, const FindTree& find, DiffBudget& budget, const VisitFile& visit)
      : visits_(visits), find_(find), budget_(budget), visit_(visit) {}

  Result<DiffEnd> Run(const std::vector<ObjectId>& before, const std::optional<ObjectId>& after) {
    QUORATE_TRY(Enter(before, after));
    while (end_ == DiffEnd::kComplete) {
      const std::optional<EntryPair> pair = QUORATE_TRY(iterator_.Next());
      if (!pair) {
        break;
      }
      QUORATE_TRY(visits_ == Visits::kAllChanges || pair->mode_after != 0 ? Handle(*pair) : Ok());
    }
    return end_;
  }

 private:
  Status Enter(const std::vector<ObjectId>& before, const std::optional<ObjectId>& after) {
    if (after ? std::ranges::count(before, *after) > 0 : before.empty()) {
      return Ok();
    }
    if (iterator_.depth() > kTreeDepthMax) {
      end_ = DiffEnd::kDepth;
      return Ok();
    }
    const TreeCursor empty((after ? *after : before.front()).format(), "", nullptr);
    const std::size_t old_trees = std::max<std::size_t>(1, before.size());
    std::vector<TreeCursor> trees(old_trees + 1, empty);
    open_bytes_ = iterator_.open_bytes();
    for (std::size_t i = 0; i < before.size(); ++i) {
      QUORATE_TRY(Open(before[i], 1, trees[i]));
    }
    // Each of its entries is compared with each old tree.
    QUORATE_TRY(after ? Open(*after, old_trees, trees.back()) : Ok());
    iterator_.Enter(std::move(trees));
    return Ok();
  }

  Status Open(const ObjectId& id, std::size_t passes, TreeCursor& tree) {
    if (!Spend(budget_.trees, 1, DiffEnd::kTrees)) {
      return Ok();
    }
    Result<std::optional<Object>> found = find_(id);
    if (!found && found.error().code() != Code::kResourceExhausted) {
      return std::move(found).error();
    }
    const auto content = std::make_shared<std::string>(
        found && *found ? std::move((*found)->content) : std::string());
    open_bytes_ += content->size();
    if (!found || open_bytes_ > kOpenTreeBytesMax) {
      end_ = DiffEnd::kTreeSize;
    } else if (Spend(budget_.tree_bytes, content->size() * passes, DiffEnd::kTreeBytes)) {
      tree = TreeCursor(id.format(), *content, content);
    }
    return Ok();
  }

  Status Handle(const EntryPair& pair) {
    const auto after = pair.mode_after != 0 ? std::optional(pair.after) : std::nullopt;
    std::vector<ObjectId> before(pair.mode_before != 0 ? 1 : 0, pair.before);
    const TreeEntry entry{.mode = pair.mode_after, .name = pair.name, .id = pair.after};
    for (TreeCursor& other : iterator_.others()) {
      if (const std::optional<TreeEntry> old = QUORATE_TRY(other.SeekTo(entry))) {
        before.push_back(old->id);
      }
    }
    if (pair.is_folder()) {
      return Enter(before, after);
    }
    if ((visits_ == Visits::kNewFiles && std::ranges::count(before, pair.after) > 0) ||
        !Spend(budget_.files, 1, DiffEnd::kFiles) ||
        !Spend(budget_.path_bytes, iterator_.path().size(), DiffEnd::kPathBytes)) {
      return Ok();
    }
    const bool has_before = visits_ == Visits::kAllChanges && !before.empty();
    return visit_({.path = iterator_.path(),
                   .before = has_before ? std::optional(pair.before) : std::nullopt,
                   .after = after});
  }

  // Returns false if the comparison ends, now or earlier.
  bool Spend(std::uint64_t& left, std::uint64_t amount, DiffEnd bound) {
    if (end_ != DiffEnd::kComplete) {
      return false;
    }
    if (amount > left) {
      end_ = bound;
    }
    left -= std::min(left, amount);
    return end_ == DiffEnd::kComplete;
  }

  const Visits visits_;
  const FindTree& find_;
  DiffBudget& budget_;
  const VisitFile& visit_;
  TreeIterator iterator_;
  std::size_t open_bytes_ = 0;  // With the trees that Enter() has read so far.
  DiffEnd end_ = DiffEnd::kComplete;
};

}  // namespace

Result<DiffEnd> DiffTrees(const std::optional<ObjectId>& before,
                          const std::optional<ObjectId>& after, const FindTree& find,
                          DiffBudget& budget, const VisitFile& changed) {
  return TreeComparison(TreeComparison::Visits::kAllChanges, find, budget, changed)
      .Run(before ? std::vector{*before} : std::vector<ObjectId>(), after);
}

Result<DiffEnd> FindNewFiles(const std::vector<ObjectId>& before, const ObjectId& after,
                             const FindTree& find, DiffBudget& budget, const VisitFile& added) {
  return TreeComparison(TreeComparison::Visits::kNewFiles, find, budget, added).Run(before, after);
}

}  // namespace quorate::git
