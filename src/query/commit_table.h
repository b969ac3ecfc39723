// The commits that a walk has met, and a queue that returns the newest first.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "query/repo.h"

namespace quorate::query {

struct CommitNode {
  ObjectId id;
  ObjectId tree{};
  bool loaded = false;      // The tree, the date and the parents are known.
  std::uint16_t flags = 0;  // Each walk has its own.
  std::uint32_t number = 0;
  std::uint64_t date = 0;
  absl::InlinedVector<CommitNode*, 2> parents{};

  bool Has(std::uint16_t any) const { return (flags & any) != 0; }
  void Set(std::uint16_t more) { flags = static_cast<std::uint16_t>(flags | more); }
  void Clear(std::uint16_t some) { flags = static_cast<std::uint16_t>(flags & ~some); }
};

// Owns the nodes, about 160 bytes each.
class CommitTable {
 public:
  explicit CommitTable(Repo& repo) : repo_(repo) {}

  Status Load(CommitNode& node);
  // Returns a loaded node.
  Result<CommitNode*> Get(const ObjectId& id);

 private:
  CommitNode* Intern(const ObjectId& id);

  Repo& repo_;
  std::deque<CommitNode> nodes_;
  absl::flat_hash_map<std::string_view, CommitNode*> by_id_;
};

// Commits with the same date keep their order, as in Git.
class DateQueue {
 public:
  struct Item {
    CommitNode* node;
    std::uint64_t arrival;
  };

  bool empty() const { return heap_.empty(); }
  CommitNode& top() const { return *heap_.front().node; }
  // REQUIRES: the node is loaded.
  void Push(CommitNode& node);
  CommitNode& Pop();
  // Whether some commit of the queue lacks the flag. REQUIRES: all calls name the same flag, which no commit loses.
  bool HasAnyWithout(std::uint16_t flag);

 private:
  std::vector<Item> heap_;
  std::uint64_t arrivals_ = 0;
  const CommitNode* witness_ =
      nullptr;  // What HasAnyWithout() found last, while it is in the queue.
};

}  // namespace quorate::query
