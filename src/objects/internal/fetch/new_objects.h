// NewObjects collects the objects that are in the trees of new commits and not in the trees of their parents. It notes
// the version that each object replaces, because that is the best base for a delta.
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

  // Adds one object to the answer, even if the client has it.
  Status Add(const git::ObjectId& id, git::ObjectType type);
  // Adds the tree and its contents, except for the objects that `bases` have at the same path. `bases` are trees that
  // the client has completely, or will have through earlier calls. Skips the commits of submodules.
  Status AddTree(const git::ObjectId& id, const std::vector<git::ObjectId>& bases);
  // Adds all objects that the commit reaches, if the commit has a bitmap. Returns true if it has one, or was seen
  // before. A bitmap that contains one of `shallows` is not used.
  bool AddByBitmap(const git::ObjectId& commit, const std::vector<Item>& shallows = {});
  // Treats all objects that were added so far as objects that the client has, so they are not sent.
  void ForgetSent();
  // Removes the objects that the client's filter excludes from those that were added so far.
  Status ApplyFilter(std::uint64_t large_bytes);
  // Returns whether moved or copied files may make up much of the answer.
  Result<bool> MayHaveMoved();
  // Removes from the answer the objects that these trees of the client have at any path. Reads the trees completely.
  Status RemoveKnown(const std::vector<git::ObjectId>& client_trees);
  // Removes from the answer the objects that `known` has seen. REQUIRES: `known` has the same index.
  void RemoveSeenBy(FetchItems known);
  // Estimates how many bytes the blobs of the answer take in the store.
  Result<std::uint64_t> EstimateBlobBytes();

  bool IsSent(const git::ObjectId& id) const;

 private:
  struct Step {
    Item tree;
    std::vector<git::ObjectId> bases;  // The earlier trees at the same path as `tree`.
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
  // True once a bitmap was used. Indexed objects then keep their stored form, so that runs stay long.
  bool has_bitmaps_ = false;
  std::vector<Step> open_;
};

}  // namespace quorate::objects::internal
