// ForkMemory caches what a node has learned from pruning one new fork, for the next fork of the same origin. It lives
// in the node's ObjectCache, which may evict it at any time. The functions are safe from any thread.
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
  // The plan of a removal and its check of connectivity must be independent, so each has its own ForkMemory.
  enum class Of : std::uint8_t { kPlan, kCheck };

  ReachLayers reached;
  // Maps the name of a pack to those of its objects that the bottom layer of `reached` lacks.
  std::map<std::string, std::shared_ptr<const NameSet>> beyond_bottom;
};

ForkMemory RecallForks(StoreContext& fork, ForkMemory::Of witness);
void RememberForks(StoreContext& fork, ForkMemory::Of witness, ForkMemory memory);
void ForgetForks(StoreContext& fork, ForkMemory::Of witness);

// Returns `references`, and those of `tips` that exist. Fails with kCorruption if one of `references` does not exist.
// Blocks.
Result<std::set<git::ObjectId>> FindPresentTips(StoreContext& fork,
                                                const std::vector<git::ObjectId>& references,
                                                const std::vector<git::ObjectId>& tips);

}  // namespace quorate::objects::internal
