#include "git/history/history_walk.h"

#include <algorithm>
#include <cstddef>

namespace quorate::git {
namespace {

// An excluded commit with a wrong date may still reach listed ones. Like Git, the walk continues for so many more.
constexpr int kExtraSteps = 5;

using Nodes = std::vector<CommitNode*>;

void ExcludeAncestors(const CommitNode& node) {
  for (Nodes open(node.parents.begin(), node.parents.end()); !open.empty();) {
    CommitNode& next = *open.back();
    open.pop_back();
    if (!next.Has(HistoryWalk::kExcluded)) {
      next.Set(HistoryWalk::kExcluded);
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

}  // namespace

void HistoryWalk::AddTip(CommitNode& node, bool excluded) {
  if (excluded) {
    excludes_ = true;
    node.Set(kExcluded | kExcludedTip);
    ExcludeAncestors(node);
  }
  has_sides_ = has_sides_ || node.Has(kLeft);
  Queue(node);
}

void HistoryWalk::Queue(CommitNode& node) {
  if (!node.Has(kQueued)) {
    node.Set(kQueued);
    queue_.Push(node);
  }
}

Status HistoryWalk::Run(const std::function<Status(const CommitNode&)>& visit) {
  const bool sorts = options_.order != HistoryOptions::Order::kDefault;
  if (!options_.only_tips && (excludes_ || sorts)) {
    Nodes nodes;
    QUORATE_TRY(ListAll(nodes));
    if (sorts) {
      nodes = SortTopologically(nodes, options_.order == HistoryOptions::Order::kDate);
    }
    for (const CommitNode* const node : nodes) {
      QUORATE_TRY(visit(*node));
    }
    return Ok();
  }
  while (!queue_.empty()) {
    if (CommitNode& node = queue_.Pop(); !IsTooOld(node) && !QUORATE_TRY(SkipFrom(node))) {
      QUORATE_TRY(QueueParents(node));
      QUORATE_TRY(visit(node));
    }
  }
  return Ok();
}

// A commit that is newer than the whole queue would leave it at once, so skipping it keeps the order. Skipped commits
// get no flags. Another line that reaches one follows the same parents, and ends at a commit that was queued.
Result<bool> HistoryWalk::SkipFrom(const CommitNode& node) {
  if (!options_.skip || options_.only_tips || has_sides_ ||
      (!queue_.empty() && queue_.top().date >= node.date)) {
    return false;
  }
  const auto since =
      static_cast<std::uint64_t>(std::max<std::int64_t>(options_.since.value_or(0), 0));
  const ObjectId reached = QUORATE_TRY(
      options_.skip(node.id, std::max(since, queue_.empty() ? 0 : queue_.top().date + 1)));
  if (reached == node.id) {
    return false;
  }
  Queue(*QUORATE_TRY(table_.Get(reached)));
  return true;
}

Status HistoryWalk::ListAll(Nodes& nodes) {
  for (int steps = kExtraSteps; steps > 0 && !queue_.empty();) {
    CommitNode& node = queue_.Pop();
    node.Set(IsTooOld(node) ? kExcluded : 0);
    if (!node.Has(kExcluded) && !IsTooNew(node)) {
      nodes.push_back(&node);
    }
    QUORATE_TRY(QueueParents(node));
    if (node.Has(kExcluded)) {
      const bool continues =
          queue_.HasAnyWithout(kExcluded) ||
          (!queue_.empty() && !nodes.empty() && nodes.back()->date <= queue_.top().date);
      steps = continues ? kExtraSteps : steps - 1;
    }
  }
  return Ok();
}

Status HistoryWalk::QueueParents(CommitNode& node) {
  const bool excluded = node.Has(kExcluded);
  QUORATE_TRY(excluded || !options_.differs ? Ok() : Simplify(node));
  for (CommitNode* const parent : node.parents) {
    if (options_.only_tips) {
      break;
    }
    QUORATE_TRY(table_.Load(*parent));
    parent->Set(excluded ? kExcluded : node.flags & kLeft);
    if (excluded) {
      ExcludeAncestors(*parent);
    }
    Queue(*parent);
    if (options_.first_parent && !excluded) {
      break;
    }
  }
  return Ok();
}

// The default mode of "History Simplification" in git-log(1): only the first parent with the same files counts. Excluded
// parents do not, unless they are tips or there are no others.
Status HistoryWalk::Simplify(CommitNode& node) {
  bool has_relevant = false;
  bool relevant_differs = false;
  bool other_differs = node.parents.empty() && QUORATE_TRY(options_.differs(nullptr, node));
  for (std::size_t i = 0; i < node.parents.size(); ++i) {
    CommitNode* const parent = node.parents[i];
    const bool relevant = !parent->Has(kExcluded) || parent->Has(kExcludedTip);
    has_relevant = has_relevant || relevant;
    if (i > 0 && options_.first_parent) {
      break;
    }
    QUORATE_TRY(table_.Load(*parent));
    if (QUORATE_TRY(options_.differs(parent, node))) {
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

}  // namespace quorate::git
