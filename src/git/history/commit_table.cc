#include "git/history/commit_table.h"

#include <algorithm>
#include <cstdint>

namespace quorate::git {
namespace {

bool IsLater(const DateQueue::Item& a, const DateQueue::Item& b) {
  return a.node->date != b.node->date ? a.node->date < b.node->date : a.arrival > b.arrival;
}

}  // namespace

Result<CommitLinks> BoundedCommits::operator()(const ObjectId& id) {
  if (exhausted()) {
    return Error(Code::kResourceExhausted, "the history is too long for a short walk");
  }
  commits_left_ -= 1;
  const std::optional<Object> object = QUORATE_TRY(find_(id));
  if (!object || object->type != ObjectType::kCommit) {
    return Error(Code::kNotFound, "commit " + id.ToHex() + " does not exist");
  }
  Result<CommitLinks> links = ParseCommitLinks(id.format(), object->content);
  const std::uint64_t node_bytes = links ? links->parents.size() * sizeof(CommitNode) : 0;
  bytes_left_ -= std::min(bytes_left_, object->content.size() + node_bytes);
  return links;
}

CommitNode* CommitTable::Intern(const ObjectId& id) {
  if (const auto found = by_id_.find(id.raw()); found != by_id_.end()) {
    return found->second;
  }
  CommitNode& node = nodes_.emplace_back();
  node.id = id;
  by_id_.emplace(node.id.raw(), &node);
  return &node;
}

Status CommitTable::Load(CommitNode& node) {
  if (node.loaded) {
    return Ok();
  }
  const CommitLinks links = QUORATE_TRY(read_(node.id));
  node.loaded = true;
  node.tree = links.tree;
  node.date = links.date;
  for (const ObjectId& parent : links.parents) {
    node.parents.push_back(Intern(parent));
  }
  return Ok();
}

Result<CommitNode*> CommitTable::Get(const ObjectId& id) {
  CommitNode* const node = Intern(id);
  QUORATE_TRY(Load(*node));
  return node;
}

void CommitTable::ClearFlags() {
  for (CommitNode& node : nodes_) {
    node.flags = 0;
  }
}

void DateQueue::Push(CommitNode& node) {
  heap_.push_back({&node, arrivals_++});
  std::push_heap(heap_.begin(), heap_.end(), IsLater);
}

CommitNode& DateQueue::Pop() {
  std::pop_heap(heap_.begin(), heap_.end(), IsLater);
  CommitNode& node = *heap_.back().node;
  heap_.pop_back();
  witness_ = witness_ == &node ? nullptr : witness_;
  return node;
}

bool DateQueue::HasAnyWithout(std::uint16_t flag) {
  if (witness_ == nullptr || witness_->Has(flag)) {
    // From the end, where the commits are that stay longest.
    const auto found = std::find_if(heap_.rbegin(), heap_.rend(),
                                    [flag](const Item& item) { return !item.node->Has(flag); });
    witness_ = found == heap_.rend() ? nullptr : found->node;
  }
  return witness_ != nullptr;
}

}  // namespace quorate::git
