// What a node remembers from one new fork of an origin for the next. It lives in the node's ObjectCache, and may be gone
// at any time. Safe from any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "objects/internal/prune/reach_layers.h"

namespace quorate::objects::internal {

struct StoreContext;

struct ForkMemory {
  // The two witnesses of a removal never read each other's.
  enum class Of : std::uint8_t { kPlan, kCheck };

  ReachLayers reached;
  // By the name of a pack: those of its objects that the bottom layer lacks.
  std::map<std::string, std::shared_ptr<const NameSet>> beyond_bottom;
};

ForkMemory RecallForks(StoreContext& fork, ForkMemory::Of witness);
void RememberForks(StoreContext& fork, ForkMemory::Of witness, ForkMemory memory);
void ForgetForks(StoreContext& fork, ForkMemory::Of witness);

// Returns `references`, and those of `tips` that exist. kCorruption: one of the references does not. Blocks.
Result<std::set<git::ObjectId>> FindPresentTips(StoreContext& fork,
                                                const std::vector<git::ObjectId>& references,
                                                const std::vector<git::ObjectId>& tips);

}  // namespace quorate::objects::internal
