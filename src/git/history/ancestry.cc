#include "git/history/ancestry.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

namespace quorate::git {
namespace {

constexpr std::uint16_t kFromOne = 1;
constexpr std::uint16_t kFromOthers = 2;
constexpr std::uint16_t kBelowCommon = 4;
constexpr std::uint16_t kCommon = 8;
constexpr std::uint16_t kRelated = 16;
constexpr std::uint16_t kUnrelated = 32;

// Marks the ancestors of both sides until only common ones are left. Returns the first common ones that it met. With
// `until_one` it ends when the others reach `one`, or no longer can.
Result<std::vector<CommitNode*>> FindCommon(CommitTable& table, CommitNode& one,
                                            const std::vector<ObjectId>& others, bool until_one) {
  DateQueue queue;
  one.Set(kFromOne);
  queue.Push(one);
  for (const ObjectId& id : others) {
    CommitNode* const other = QUORATE_TRY(table.Get(id));
    other->Set(kFromOthers);
    queue.Push(*other);
  }
  std::vector<CommitNode*> common;
  // The ancestors of `one` cannot lead to it.
  const std::uint16_t finished = until_one ? kFromOne : kBelowCommon;
  while (queue.HasAnyWithout(finished) && !(until_one && one.Has(kFromOthers))) {
    CommitNode& node = queue.Pop();
    auto passed = static_cast<std::uint16_t>(node.flags & (kFromOne | kFromOthers | kBelowCommon));
    if (passed == (kFromOne | kFromOthers)) {
      if (!node.Has(kCommon)) {
        common.push_back(&node);
      }
      node.Set(kCommon);
      passed |= kBelowCommon;
    }
    for (CommitNode* const parent : node.parents) {
      if ((parent->flags & passed) != passed) {
        QUORATE_TRY(table.Load(*parent));
        parent->Set(passed);
        queue.Push(*parent);
      }
    }
  }
  return common;
}

Result<bool> IsAncestorOfAny(const ReadLinks& read, const ObjectId& ancestor,
                             const std::vector<ObjectId>& descendants) {
  CommitTable table(read);
  CommitNode* const one = QUORATE_TRY(table.Get(ancestor));
  // Most pushes add one commit. Its date may equal that of its parent, which would be walked first.
  const CommitNode* const tip = QUORATE_TRY(table.Get(descendants.front()));
  if (std::ranges::count(tip->parents, one) > 0) {
    return true;
  }
  QUORATE_TRY(FindCommon(table, *one, descendants, /*until_one=*/true));
  return one->Has(kFromOthers);
}

}  // namespace

Result<std::vector<ObjectId>> FindMergeBases(const ReadLinks& read, const ObjectId& one,
                                             const std::vector<ObjectId>& others) {
  if (std::ranges::count(others, one) > 0) {
    return std::vector{one};
  }
  CommitTable table(read);
  CommitNode* const first = QUORATE_TRY(table.Get(one));
  std::vector<CommitNode*> common =
      QUORATE_TRY(FindCommon(table, *first, others, /*until_one=*/false));
  std::erase_if(common, [](const CommitNode* node) { return node->Has(kBelowCommon); });
  std::ranges::stable_sort(common, std::greater(), &CommitNode::date);
  std::vector<ObjectId> bases;
  for (const CommitNode* const candidate : common) {
    std::vector<ObjectId> rivals;
    for (const CommitNode* const rival : common) {
      if (rival != candidate) {
        rivals.push_back(rival->id);
      }
    }
    if (rivals.empty() || !QUORATE_TRY(IsAncestorOfAny(read, candidate->id, rivals))) {
      bases.push_back(candidate->id);
    }
  }
  return bases;
}

Status LoadUntilMergeBases(CommitTable& table, const ObjectId& one, const ObjectId& other) {
  CommitNode* const first = QUORATE_TRY(table.Get(one));
  QUORATE_TRY(FindCommon(table, *first, {other}, /*until_one=*/false));
  table.ClearFlags();
  return Ok();
}

Result<bool> IsAncestor(const ReadLinks& read, const ObjectId& ancestor,
                        const ObjectId& descendant) {
  return IsAncestorOfAny(read, ancestor, {descendant});
}

// Depth first: a commit is decided when one parent is related, or all are not.
Result<bool> Reachability::IsDescendant(const ObjectId& other) {
  QUORATE_TRY(table_.Get(commit_))->Set(kRelated);
  CommitNode* const tip = QUORATE_TRY(table_.Get(other));
  for (std::vector<CommitNode*> path = {tip}; !path.empty();) {
    CommitNode& node = *path.back();
    if (node.Has(kRelated | kUnrelated)) {
      path.pop_back();
      continue;
    }
    QUORATE_TRY(table_.Load(node));
    const auto open = std::ranges::find_if(
        node.parents, [](const CommitNode* parent) { return !parent->Has(kUnrelated); });
    if (open == node.parents.end()) {
      node.Set(kUnrelated);
    } else if ((*open)->Has(kRelated)) {
      node.Set(kRelated);
    } else {
      path.push_back(*open);
    }
  }
  return tip->Has(kRelated);
}

Result<bool> Reachability::IsAncestor(const ObjectId& other) {
  if (CommitNode* const tip = QUORATE_TRY(table_.Get(commit_)); !tip->Has(kRelated)) {
    tip->Set(kRelated);
    unread_.Push(*tip);
  }
  const CommitNode* const wanted = QUORATE_TRY(table_.Get(other));
  while (!wanted->Has(kRelated) && !unread_.empty()) {
    for (CommitNode* const parent : unread_.Pop().parents) {
      if (!parent->Has(kRelated)) {
        QUORATE_TRY(table_.Load(*parent));
        parent->Set(kRelated);
        unread_.Push(*parent);
      }
    }
  }
  return wanted->Has(kRelated);
}

}  // namespace quorate::git
