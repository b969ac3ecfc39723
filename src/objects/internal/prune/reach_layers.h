// ReachLayers: exactly the objects that some tips reach, kept so that similar tips cost only their difference
// (docs/decisions/0073-forks-share-what-their-tips-reach.md).
//
// Each layer has what its tips add to the layers below. The default branch lies at the bottom, because it seldom loses a
// commit. What an id reaches never changes, so the layers hold in every store. They need the raw name of each object.
//
// A value whose copies share their layers.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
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
  // Returns what `tips` reach without passing a known object. It asks for every object that it meets. `is_known` is null for
  // the bottom layer.
  using Walk = std::function<Result<NameSet>(const Ids& tips, const IsKnown& is_known)>;

  // Afterwards it has exactly what `tips` reach. Fails like `walk`.
  Status Update(const std::set<git::ObjectId>& tips, const ForkStart& start, const Walk& walk);
  // Removes what only the fork's own pushes reach.
  void KeepOnlyStart();

  bool Contains(std::string_view raw_name) const;
  // Null without layers.
  std::shared_ptr<const NameSet> bottom() const;
  std::size_t bytes() const;

 private:
  struct Layer {
    NameSet names;
    Ids tips;
    std::set<git::ObjectId> linked_tips;  // Those of lower layers to which its objects refer.
  };

  Status AddLayer(Ids tips, const Walk& walk);
  void MergeSmallestLayers();
  std::size_t CountReached(std::set<git::ObjectId> tips) const;

  std::vector<std::shared_ptr<const Layer>> layers_;
  std::size_t of_start_ = 0;
};

// `ids` has each once.
NameSet SortedNamesOf(git::ObjectFormat format, std::vector<git::ObjectId> ids);

}  // namespace quorate::objects::internal
