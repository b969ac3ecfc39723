// ReachedObjects collects the objects of a store that some tips reach, and writes packs with exactly those objects. It
// continues after an object that is missing or damaged. It needs about 200 bytes of memory for each object.
//
// One thread at a time may use it, and calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/child.h"
#include "env/file_system.h"
#include "env/random.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/object_store.h"

namespace quorate::objects {

class ReachedObjects {
 public:
  using Ids = std::set<git::ObjectId>;
  // This callback receives each needed object that cannot be added. `why` is kConflict for an excluded object.
  using OnLacking = std::function<void(const git::ObjectId& id, const Error& why)>;
  using CopyFile = std::function<Status(const std::string& from, const std::string& to)>;

  // Returns a collector that sees the objects that `store` has now. All arguments must outlive it. Unless `is_verified`
  // vouches for the checksums of all packs, the collector also hashes each blob, and copies no pack as a file.
  static Result<std::unique_ptr<ReachedObjects>> Open(ObjectStore& store, bool is_verified,
                                                      env::FileSystem& files,
                                                      env::ChildLauncher& children,
                                                      env::Random& random);
  ~ReachedObjects();

  // Adds all objects that `tips` reach without passing through `excluded`.
  Status Add(const std::vector<git::ObjectId>& tips, const Ids& excluded,
             const OnLacking& on_lacking);
  bool Contains(const git::ObjectId& id) const;
  std::size_t count() const;

  // Returns whether the store has the object intact. Does not check the objects that it refers to.
  bool CanRead(const git::ObjectId& id);
  // Returns the object that an annotated tag finally names. Returns nullopt for other types, and if a tag is damaged.
  std::optional<git::ObjectId> Peel(const git::ObjectId& id);
  // Returns whether adding `tip` would reach one of `ids`.
  bool WouldReach(const git::ObjectId& tip, const Ids& ids);
  // Returns whether `descendant` reaches `ancestor`. Returns false unless both are commits that can be read.
  bool IsAncestor(const git::ObjectId& ancestor, const git::ObjectId& descendant);
  // CountKinds() counts the trees and the blobs among `ids`, according to the added objects that refer to them. It
  // reads all added trees again.
  struct Kinds {
    std::size_t trees = 0;
    std::size_t blobs = 0;
  };
  Kinds CountKinds(Ids ids);

  // Lists the store's objects that were neither added nor dropped. Some may be damaged.
  Result<std::vector<git::ObjectId>> ListOthers();
  struct Strays {
    // Together these tips reach all readable stray objects that are not withheld.
    std::map<git::ObjectId, git::ObjectType> tips{};
    // The number of objects that are withheld because they reach an excluded or dropped object.
    std::size_t withheld = 0;
  };
  // Finds the stray objects: those that `starts` reach, and that were not added.
  Result<Strays> FindStrays(const std::vector<git::ObjectId>& starts, const Ids& excluded);

  // Writes the added objects to `objects`/pack, and returns the bytes of that folder. A stored pack that has only added
  // objects is copied with `copy`. The call then reads the result, and fails with kCorruption unless all checksums are
  // right and the indexes list exactly the added objects. No other call may follow.
  Result<std::uint64_t> WriteTo(const std::string& objects, const CopyFile& copy);

 private:
  struct Impl;
  explicit ReachedObjects(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::objects
