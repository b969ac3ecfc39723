// The commits that a walk has met, and a queue that returns the newest first.
//
// All walks of this folder are for one thread at a time. They block and fail like their ReadLinks.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>
#include <absl/hash/hash.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"

namespace quorate::git {

using ReadLinks = std::function<Result<CommitLinks>(const ObjectId& commit)>;

// Reads commits for walks that must stay short.
class BoundedCommits {
 public:
  using Find = std::function<Result<std::optional<Object>>(const ObjectId&)>;
  // A commit counts with its bytes, and with those of its parents' nodes.
  BoundedCommits(Find find, std::uint64_t commits_max, std::uint64_t bytes_max)
      : find_(std::move(find)), commits_left_(commits_max), bytes_left_(bytes_max) {}

  // kResourceExhausted: exhausted(). kNotFound: there is no such commit. Also fails like `find`.
  Result<CommitLinks> operator()(const ObjectId& id);
  bool exhausted() const { return commits_left_ == 0 || bytes_left_ == 0; }

 private:
  Find find_;
  std::uint64_t commits_left_;
  std::uint64_t bytes_left_;
};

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
  explicit CommitTable(ReadLinks read) : read_(std::move(read)) {}

  Status Load(CommitNode& node);
  // Returns a loaded node.
  Result<CommitNode*> Get(const ObjectId& id);
  // Prepares the table for another walk.
  void ClearFlags();

 private:
  CommitNode* Intern(const ObjectId& id);

  // An id is a hash already, so a part of it is enough.
  struct HashOfRawId {
    std::size_t operator()(std::string_view raw) const {
      std::uint64_t part = 0;
      std::memcpy(&part, raw.data(), sizeof part);
      return absl::Hash<std::uint64_t>()(part);
    }
  };

  ReadLinks read_;
  std::deque<CommitNode> nodes_;
  absl::flat_hash_map<std::string_view, CommitNode*, HashOfRawId> by_id_;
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

}  // namespace quorate::git
