#include "query/walk.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "query/changes.h"
#include "query/commit_table.h"
#include "query/common_ancestors.h"
#include "query/git_log.h"
#include "query/tree.h"

namespace quorate::query {
namespace {

constexpr std::uint16_t kQueued = 1;
constexpr std::uint16_t kExcluded = 2;
constexpr std::uint16_t kExcludedTip = 4;
constexpr std::uint16_t kLeft = 8;
constexpr std::uint16_t kUnchanged = 16;  // In the paths of the walk.

// An excluded commit with a wrong date may still reach listed ones. Like Git, the walk continues for so many more.
constexpr int kTimeout = 5;

using Nodes = std::vector<CommitNode*>;

void ExcludeAncestors(const CommitNode& node) {
  for (Nodes open(node.parents.begin(), node.parents.end()); !open.empty();) {
    CommitNode& next = *open.back();
    open.pop_back();
    if (!next.Has(kExcluded)) {
      next.Set(kExcluded);
      open.insert(open.end(), next.parents.begin(), next.parents.end());
    }
  }
}

// No parent comes before a child. Otherwise the newest comes first, or the line of the commit before continues.
Nodes SortTopologically(const Nodes& nodes, bool by_date) {
  for (CommitNode* const node : nodes) {
    node->number = 1;  // One more than its children that are not in the result yet.
  }
  for (const CommitNode* const node : nodes) {
    for (CommitNode* const parent : node->parents) {
      parent->number += parent->number > 0 ? 1 : 0;
    }
  }
  DateQueue queue;
  Nodes stack;
  const auto put = [&](CommitNode* node) { by_date ? queue.Push(*node) : stack.push_back(node); };
  for (CommitNode* const node : nodes) {
    if (node->number == 1) {
      put(node);
    }
  }
  std::reverse(stack.begin(), stack.end());
  Nodes sorted;
  while (!queue.empty() || !stack.empty()) {
    sorted.push_back(by_date ? &queue.Pop() : stack.back());
    stack.resize(by_date ? 0 : stack.size() - 1);
    for (CommitNode* const parent : sorted.back()->parents) {
      if (parent->number > 0 && --parent->number == 1) {
        put(parent);
      }
    }
  }
  return sorted;
}

class Walker {
 public:
  Walker(Repo& repo, const WalkOptions& options, std::vector<std::string> paths)
      : repo_(repo), options_(options), paths_(std::move(paths)), table_(repo) {}

  // Also visits commits that turned out to be excluded.
  Status Run(const RevisionSet& set, const Visit<CommitNode>& visit);
  bool Shows(const CommitNode& node) const;

 private:
  Status AddTip(const Tip& tip);
  Result<Nodes> ListAll();
  Status QueueParents(CommitNode& node);
  Status Simplify(CommitNode& node);
  Result<bool> Differs(const ObjectId& before, const ObjectId& after);
  bool IsTooOld(const CommitNode& node) const {
    return options_.since && std::cmp_less(node.date, *options_.since);
  }
  bool IsTooNew(const CommitNode& node) const {
    return options_.until && std::cmp_greater(node.date, *options_.until);
  }

  Repo& repo_;
  const WalkOptions& options_;
  const std::vector<std::string> paths_;
  CommitTable table_;
  DateQueue queue_;
  bool excludes_ = false;
  bool only_tips_ = options_.only_tips;
};

Status Walker::AddTip(const Tip& tip) {
  only_tips_ = only_tips_ && !tip.excluded;
  const std::optional<ObjectId> commit = QUORATE_TRY(repo_.Peel(tip.id, ObjectType::kCommit));
  if (!commit) {
    return Ok();
  }
  CommitNode& node = *QUORATE_TRY(table_.Get(*commit));
  node.Set(tip.left ? kLeft : 0);
  if (tip.excluded) {
    excludes_ = true;
    node.Set(kExcluded | kExcludedTip);
    ExcludeAncestors(node);
  }
  if (!node.Has(kQueued)) {
    node.Set(kQueued);
    queue_.Push(node);
  }
  return Ok();
}

Status Walker::Run(const RevisionSet& set, const Visit<CommitNode>& visit) {
  // Exclusion spreads at once through loaded commits, and which parents are excluded decides how a merge is simplified.
  for (std::size_t i = 0; i + 1 < set.tips.size(); ++i) {
    QUORATE_TRY(set.tips[i].left ? LoadUntilMergeBases(table_, set.tips[i].id, set.tips[i + 1].id)
                                 : Ok());
  }
  for (const Tip& tip : set.tips) {
    QUORATE_TRY(AddTip(tip));
  }
  if (!only_tips_ && (excludes_ || options_.order != WalkOptions::Order::kDefault)) {
    for (const CommitNode* const node : QUORATE_TRY(ListAll())) {
      QUORATE_TRY(visit(*node));
    }
    return Ok();
  }
  while (!queue_.empty()) {
    if (CommitNode& node = queue_.Pop(); !IsTooOld(node)) {
      QUORATE_TRY(QueueParents(node));
      QUORATE_TRY(visit(node));
    }
  }
  return Ok();
}

Result<Nodes> Walker::ListAll() {
  Nodes nodes;
  for (int timeout = kTimeout; timeout > 0 && !queue_.empty();) {
    CommitNode& node = queue_.Pop();
    node.Set(IsTooOld(node) ? kExcluded : 0);
    QUORATE_TRY(QueueParents(node));
    if (node.Has(kExcluded)) {
      const bool continues =
          queue_.HasAnyWithout(kExcluded) ||
          (!queue_.empty() && !nodes.empty() && nodes.back()->date <= queue_.top().date);
      timeout = continues ? kTimeout : timeout - 1;
    } else if (!IsTooNew(node)) {
      nodes.push_back(&node);
    }
  }
  if (options_.order == WalkOptions::Order::kDefault) {
    return nodes;
  }
  return SortTopologically(nodes, options_.order == WalkOptions::Order::kDate);
}

Status Walker::QueueParents(CommitNode& node) {
  const bool excluded = node.Has(kExcluded);
  QUORATE_TRY(excluded || paths_.empty() ? Ok() : Simplify(node));
  for (CommitNode* const parent : node.parents) {
    if (only_tips_) {
      break;
    }
    QUORATE_TRY(table_.Load(*parent));
    parent->Set(excluded ? kExcluded : node.flags & kLeft);
    if (excluded) {
      ExcludeAncestors(*parent);
    }
    if (!parent->Has(kQueued)) {
      parent->Set(kQueued);
      queue_.Push(*parent);
    }
    if (options_.first_parent && !excluded) {
      break;
    }
  }
  return Ok();
}

// The default mode of "History Simplification" in git-log(1): only the first parent with the same files counts. Excluded
// parents do not, unless they are tips or there are no others.
Status Walker::Simplify(CommitNode& node) {
  bool has_relevant = false;
  bool relevant_differs = false;
  bool other_differs = node.parents.empty() && QUORATE_TRY(Differs(repo_.empty_tree(), node.tree));
  for (std::size_t i = 0; i < node.parents.size(); ++i) {
    CommitNode* const parent = node.parents[i];
    const bool relevant = !parent->Has(kExcluded) || parent->Has(kExcludedTip);
    has_relevant = has_relevant || relevant;
    if (i > 0 && options_.first_parent) {
      break;
    }
    QUORATE_TRY(table_.Load(*parent));
    if (QUORATE_TRY(Differs(parent->tree, node.tree))) {
      (relevant ? relevant_differs : other_differs) = true;
    } else if (relevant) {
      node.parents = {parent};
      node.Set(kUnchanged);
      return Ok();
    }
  }
  node.Set((has_relevant ? relevant_differs : other_differs) ? 0 : kUnchanged);
  return Ok();
}

Result<bool> Walker::Differs(const ObjectId& before, const ObjectId& after) {
  bool differs = false;
  if (before != after) {
    QUORATE_TRY(UntilEnough(
        ForEachChange(repo_, before, after, paths_, [&differs](const Change&) -> Status {
          differs = true;
          return Enough();
        })));
  }
  return differs;
}

bool Walker::Shows(const CommitNode& node) const {
  return !node.Has(kExcluded | kUnchanged) && !IsTooNew(node) &&
         node.parents.size() <= options_.parents_max.value_or(node.parents.size());
}

}  // namespace

Status WalkCommits(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                   const Visit<Walked>& visit) {
  if (set.tips.empty() || options.count_max == 0) {
    return Ok();
  }
  std::optional<std::vector<std::string>> paths = options.paths.AsPaths();
  if (!paths || options.author || !options.messages.empty() || options.follows_renames ||
      options.with_totals) {
    return AskGitForLog(repo, set, options, visit);
  }
  Walker walker(repo, options, *std::move(paths));
  std::uint64_t shown = 0;
  std::vector<Walked> reversed;
  Status visited;
  QUORATE_TRY(UntilEnough(walker.Run(set, [&](const CommitNode& node) -> Status {
    if (!walker.Shows(node) || ++shown <= options.skip) {
      return Ok();
    }
    const Walked walked{.id = node.id, .left = node.Has(kLeft)};
    if (options.reverse) {
      reversed.push_back(walked);
    } else {
      visited = visit(walked);
    }
    return !visited || shown - options.skip == options.count_max ? Enough() : Ok();
  })));
  for (auto walked = reversed.rbegin(); walked != reversed.rend(); ++walked) {
    QUORATE_TRY(visit(*walked));
  }
  return visited;
}

Result<WalkedTrees> FindTrees(Repo& repo, const RevisionSet& set) {
  const WalkOptions options;
  Walker walker(repo, options, {});
  WalkedTrees trees;
  QUORATE_TRY(walker.Run(set, [&trees](const CommitNode& node) {
    (node.Has(kExcluded) ? trees.excluded : trees.included).push_back(node.tree);
    for (const CommitNode* const parent : node.parents) {
      if (!node.Has(kExcluded) && parent->Has(kExcluded)) {
        trees.excluded.push_back(parent->tree);
      }
    }
    return Ok();
  }));
  return trees;
}

}  // namespace quorate::query
