// ReachLayers holds exactly the objects that some tips reach, in layers, so that an update to similar tips costs only
// the difference (docs/decisions/0073-forks-share-what-their-tips-reach.md).
//
// Each layer has the objects that its tips add to the layers below. The default branch lies at the bottom, because it
// seldom loses a commit. The set that an id reaches never changes, so the layers are valid in every store. They need
// memory for the raw id of each object.
//
// ReachLayers is a value type, and copies share their layers.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/fork_start.h"
#include "objects/internal/common/name_set.h"

namespace quorate::objects::internal {

class ReachLayers {
 public:
  using Ids = std::vector<git::ObjectId>;
  using IsKnown = std::function<bool(const git::ObjectId&)>;
  // This callback returns the objects that `tips` reach without passing through a known object. It must call `is_known`
  // for every object that it meets. `is_known` is null for the bottom layer.
  using Walk = std::function<Result<NameSet>(const Ids& tips, const IsKnown& is_known)>;

  // Updates the layers to hold exactly the objects that `tips` reach. An error of `walk` is passed on.
  Status Update(const std::set<git::ObjectId>& tips, const ForkStart& start, const Walk& walk);
  // Removes the layers that only the fork's own pushes reach.
  void KeepOnlyStart();

  bool Contains(std::string_view raw_name) const;
  // Returns the objects of the bottom layer, or null if there are no layers.
  std::shared_ptr<const NameSet> bottom() const;
  std::size_t bytes() const;

 private:
  struct Layer {
    NameSet names;
    Ids tips;
    // The tips of lower layers to which this layer's objects refer.
    std::set<git::ObjectId> linked_tips;
  };

  Status AddLayer(Ids tips, const Walk& walk);
  void MergeSmallestLayers();
  std::size_t CountReached(std::set<git::ObjectId> tips) const;

  std::vector<std::shared_ptr<const Layer>> layers_;
  std::size_t of_start_ = 0;
};

// Returns `ids` as a NameSet. `ids` must have no duplicates.
NameSet SortedNamesOf(git::ObjectFormat format, std::vector<git::ObjectId> ids);

}  // namespace quorate::objects::internal
