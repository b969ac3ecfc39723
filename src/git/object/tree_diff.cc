#include "git/object/tree_diff.h"

#include <algorithm>
#include <compare>
#include <deque>
#include <string>
#include <utility>

#include "git/object/parsed_object.h"

namespace quorate::git {
namespace {

bool IsFolderEntry(const TreeEntry& entry) {
  return entry.type() == ObjectType::kTree;
}

// Git sorts a folder as if its name ended with a slash.
std::strong_ordering CompareInTreeOrder(const TreeEntry& a, const TreeEntry& b) {
  const std::size_t common = std::min(a.name.size(), b.name.size());
  if (const auto order = a.name.substr(0, common) <=> b.name.substr(0, common);
      std::is_neq(order)) {
    return order;
  }
  const auto next = [common](const TreeEntry& entry) {
    const char end = IsFolderEntry(entry) ? '/' : '\0';
    const bool ends = entry.name.size() == common;
    return std::pair(static_cast<unsigned char>(ends ? end : entry.name[common]),
                     entry.name.size());
  };
  return next(a) <=> next(b);
}

// Of the permissions, Git looks only at whether the owner may execute a regular file.
std::uint32_t ModeThatCounts(const TreeEntry& entry) {
  const std::uint32_t kind = entry.mode & kTypeMask;
  return kind == kRegularMode ? kind | (entry.mode & 0100) : kind;
}

// Reads a tree entry by entry. It cannot move, because the entry points into the content.
class TreeCursor {
 public:
  TreeCursor(ObjectFormat format, std::string content)
      : format_(format), content_(std::move(content)), rest_(content_) {}
  TreeCursor(const TreeCursor&) = delete;
  TreeCursor& operator=(const TreeCursor&) = delete;

  Status Advance() {
    entry_.reset();
    if (!rest_.empty()) {
      entry_ = QUORATE_TRY(TakeTreeEntry(format_, rest_));
    }
    return Ok();
  }
  const std::optional<TreeEntry>& entry() const { return entry_; }  // Nothing: at the end.
  std::size_t size() const { return content_.size(); }

 private:
  const ObjectFormat format_;
  const std::string content_;
  std::string_view rest_;
  std::optional<TreeEntry> entry_;
};

// Walks the new tree and the old ones side by side. If a tree is not sorted, a file may be visited
// although it did not change, but no changed file is missed.
class TreeComparison {
 public:
  enum class Visits : std::uint8_t { kAllChanges, kNewFiles };  // kAllChanges: one old tree.

  TreeComparison(Visits visits, const FindTree& find, DiffBudget& budget, const VisitFile& visit)
      : visits_(visits), find_(find), budget_(budget), visit_(visit) {}

  Result<DiffEnd> Run(const std::vector<ObjectId>& before, const std::optional<ObjectId>& after) {
    QUORATE_TRY(Enter(before, after));
    while (end_ == DiffEnd::kComplete && !folders_.empty()) {
      QUORATE_TRY(Step());
    }
    return end_;
  }

 private:
  // An open folder. Its trees are the last ones of `trees_`: the old ones, then the new one.
  struct Folder {
    std::size_t first_tree = 0;
    std::size_t path_size = 0;
  };

  Status Enter(const std::vector<ObjectId>& before, const std::optional<ObjectId>& after) {
    if (after && std::ranges::find(before, *after) != before.end()) {
      return Ok();
    }
    if (folders_.size() > kTreeDepthMax) {
      end_ = DiffEnd::kDepth;
      return Ok();
    }
    folders_.push_back({.first_tree = trees_.size(), .path_size = path_.size()});
    for (const ObjectId& id : before) {
      QUORATE_TRY(Open(id, 1));
    }
    if (!after) {
      trees_.emplace_back(ObjectFormat::kSha1, "");
      return Ok();
    }
    // Each of its entries is compared with each old tree.
    return Open(*after, std::max<std::size_t>(1, before.size()));
  }

  Status Open(const ObjectId& id, std::size_t passes) {
    if (!Spend(budget_.trees, 1, DiffEnd::kTrees)) {
      return Ok();
    }
    Result<std::optional<Object>> found = find_(id);
    if (!found && found.error().code() != Code::kResourceExhausted) {
      return std::move(found).error();
    }
    std::string content = found && *found ? std::move((*found)->content) : std::string();
    if (!found || content.size() > kOpenTreeBytesMax - open_bytes_) {
      end_ = DiffEnd::kTreeSize;
      return Ok();
    }
    if (!Spend(budget_.tree_bytes, content.size() * passes, DiffEnd::kTreeBytes)) {
      return Ok();
    }
    open_bytes_ += content.size();
    return trees_.emplace_back(id.format(), std::move(content)).Advance();
  }

  void Leave() {
    while (trees_.size() > folders_.back().first_tree) {
      open_bytes_ -= trees_.back().size();
      trees_.pop_back();
    }
    folders_.pop_back();
  }

  // Handles the next entry of the innermost folder.
  Status Step() {
    TreeCursor& now = trees_.back();
    const std::optional<TreeEntry> is = now.entry();
    if (TreeCursor& old = trees_[folders_.back().first_tree];
        visits_ == Visits::kAllChanges && old.entry() &&
        (!is || std::is_lt(CompareInTreeOrder(*old.entry(), *is)))) {
      const TreeEntry removed = *old.entry();
      QUORATE_TRY(old.Advance());
      return Handle(removed, {removed.id}, std::nullopt);
    }
    if (!is) {
      Leave();
      return Ok();
    }
    QUORATE_TRY(now.Advance());
    const bool unchanged = QUORATE_TRY(TakeOldEntries(*is));
    return unchanged ? Ok() : Handle(*is, old_ids_, is->id);
  }

  // Moves the old trees beyond `is`, and sets `old_ids_` to what they have under its name. Returns
  // whether one of them has the same.
  Result<bool> TakeOldEntries(const TreeEntry& is) {
    old_ids_.clear();
    bool unchanged = false;
    for (std::size_t i = folders_.back().first_tree; i + 1 < trees_.size(); ++i) {
      TreeCursor& old = trees_[i];
      while (old.entry() && std::is_lt(CompareInTreeOrder(*old.entry(), is))) {
        QUORATE_TRY(old.Advance());
      }
      if (old.entry() && std::is_eq(CompareInTreeOrder(*old.entry(), is))) {
        const bool same_mode =
            visits_ == Visits::kNewFiles || ModeThatCounts(*old.entry()) == ModeThatCounts(is);
        unchanged = unchanged || (old.entry()->id == is.id && same_mode);
        old_ids_.push_back(old.entry()->id);
        QUORATE_TRY(old.Advance());
      }
    }
    return unchanged;
  }

  Status Handle(const TreeEntry& entry, const std::vector<ObjectId>& before,
                const std::optional<ObjectId>& after) {
    path_.resize(folders_.back().path_size);
    path_ += entry.name;
    if (IsFolderEntry(entry)) {
      path_ += '/';
      return Enter(before, after);
    }
    if (!Spend(budget_.files, 1, DiffEnd::kFiles) ||
        !Spend(budget_.path_bytes, path_.size(), DiffEnd::kPathBytes)) {
      return Ok();
    }
    const bool has_before = visits_ == Visits::kAllChanges && !before.empty();
    return visit_({.path = path_,
                   .before = has_before ? std::optional(before.front()) : std::nullopt,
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
  std::vector<Folder> folders_;
  std::deque<TreeCursor> trees_;
  std::size_t open_bytes_ = 0;
  std::vector<ObjectId> old_ids_;
  std::string path_;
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
