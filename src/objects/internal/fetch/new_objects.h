// NewObjects: collects the objects of new commits, which are in their trees and not in the trees of
// their parents. It notes what each one replaces, because that is the best base for a delta.
#pragma once

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "git/protocol/fetch_arguments.h"
#include "objects/internal/fetch/bounded_objects.h"
#include "objects/internal/fetch/fetch_items.h"

namespace quorate::objects::internal {

// Used by one thread. All functions fail like BoundedObjects, and with kInvalidArgument for a
// malformed tree.
class NewObjects {
 public:
  // `objects` and `items` outlive this object.
  NewObjects(git::ObjectFormat format, BoundedObjects& objects, FetchItems& items,
             git::FetchFilter filter)
      : format_(format), objects_(objects), items_(items), filter_(filter) {}

  NewObjects(const NewObjects&) = delete;
  NewObjects& operator=(const NewObjects&) = delete;

  // Sends one object, even if the client has it.
  Status Add(const git::ObjectId& id, git::ObjectType type);
  // Adds the tree and its contents, except for what `bases` have at the same path. These are trees that the
  // client has completely, or will have through earlier calls. Skips submodules' commits.
  Status AddTree(const git::ObjectId& id, const std::vector<git::ObjectId>& bases);
  // Adds all that the commit reaches, if it has a bitmap. Returns whether it has, or was seen before.
  // A bitmap that has one of `shallows` does not count.
  bool AddByBitmap(const git::ObjectId& commit, const std::vector<Item>& shallows = {});
  // The client has all that was added so far.
  void ForgetSent();
  // Leaves out what the filter excludes of the objects so far.
  Status ApplyFilter(std::uint64_t large_bytes);
  // Whether moved or copied files may make up much of the answer.
  Result<bool> MayHaveMoved();
  // Sends nothing that these trees of the client have at any path. Reads them completely.
  Status RemoveKnown(const std::vector<git::ObjectId>& client_trees);
  // Sends nothing that `known` has seen. REQUIRES: it has the same index.
  void RemoveSeenBy(FetchItems known);
  // About how many bytes the files of the answer take in the store.
  Result<std::uint64_t> EstimateBlobBytes();

  bool IsSent(const git::ObjectId& id) const;

 private:
  struct Step {
    Item tree;
    std::vector<git::ObjectId> bases;  // Trees at the same path.
  };

  Status AddLevel(const Step& step);
  Result<bool> AddIndexedLevel(Item tree);
  Status AddVersion(const git::ObjectId& id, git::ObjectType type,
                    const std::vector<git::ObjectId>& former);
  Status See(Item item);
  Result<bool> IsLarge(Item blob, std::uint64_t large_bytes);
  bool wants_blobs() const { return filter_ < git::FetchFilter::kBlobs; }

  const git::ObjectFormat format_;
  BoundedObjects& objects_;
  FetchItems& items_;
  const git::FetchFilter filter_;
  bool has_bitmaps_ =
      false;  // Then indexed objects keep their stored form, so that runs stay long.
  std::vector<Step> open_;
};

}  // namespace quorate::objects::internal
