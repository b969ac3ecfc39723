// NewObjects: collects the objects of new commits, which are in their trees and not in the trees of
// their parents. It notes what each one replaces, because that is the best base for a delta.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/internal/fetch/bounded_objects.h"

namespace quorate::objects::internal {

// The objects that the client gets, and some that it has.
struct FetchItems {
  using Index = std::uint32_t;
  struct Item {
    git::ObjectId id;
    git::ObjectType type;
    bool is_sent = false;
    std::optional<Index> former{};  // What the same path had before.
    std::optional<Index> first{};   // The end of the chain of former items.
  };

  std::optional<Index> Find(const git::ObjectId& id) const {
    const auto found = by_id.find(id);
    return found == by_id.end() ? std::nullopt : std::optional(found->second);
  }

  std::vector<Item> list;
  absl::flat_hash_map<git::ObjectId, Index> by_id;
};

// Used by one thread. All functions fail like BoundedObjects, and with kInvalidArgument for a
// malformed tree.
class NewObjects {
 public:
  // `objects` outlives this object. With `no_blobs`, trees are added without their files.
  NewObjects(git::ObjectFormat format, BoundedObjects& objects, bool no_blobs)
      : format_(format), objects_(objects), no_blobs_(no_blobs) {}

  NewObjects(const NewObjects&) = delete;
  NewObjects& operator=(const NewObjects&) = delete;

  // Sends one object, even if the client has it.
  Status Add(const git::ObjectId& id, git::ObjectType type);
  // Adds the tree and its contents, except for what `bases` have at the same path. These are trees that the
  // client has completely, or will have through earlier calls. Skips submodules' commits.
  Status AddTree(const git::ObjectId& id, const std::vector<git::ObjectId>& bases);
  // Whether moved or copied files may make up much of the answer.
  Result<bool> MayHaveMoved();
  // Sends nothing that these trees of the client have at any path. Reads them completely.
  Status RemoveKnown(const std::vector<git::ObjectId>& client_trees);

  bool IsSent(const git::ObjectId& id) const;
  std::uint32_t count() const { return count_; }
  // The last call.
  FetchItems TakeItems() { return std::move(items_); }

 private:
  using Index = FetchItems::Index;
  struct Step {
    git::ObjectId tree;
    std::vector<git::ObjectId> bases;  // Trees at the same path.
  };

  Status AddLevel(const Step& step);
  Status AddVersion(const git::ObjectId& id, git::ObjectType type,
                    const std::vector<git::ObjectId>& former);
  Result<Index> Note(const git::ObjectId& id, git::ObjectType type);

  const git::ObjectFormat format_;
  BoundedObjects& objects_;
  const bool no_blobs_;
  FetchItems items_;
  std::uint32_t count_ = 0;  // Of sent items.
  std::vector<Step> open_;
};

}  // namespace quorate::objects::internal
