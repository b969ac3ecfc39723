// OrderRepack() chooses the order of the entries of a repacked pack, and which deltas they keep. It does no I/O.
//
// Each pack alone has no cycle of deltas and perhaps only short chains, but the deltas of several packs may form both.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "git/object/object.h"
#include "objects/internal/fetch/pack_plan.h"

namespace quorate::objects::internal {

inline constexpr std::uint32_t kRepackDepthMax = 50;  // Git has the same limit on delta chains.

struct RepackNode {
  git::ObjectType type = git::ObjectType::kBlob;
  Item base = BitmapIndex::kWhole;  // The base of the node's delta, or kWhole.
  bool has_whole = false;   // A whole form exists too, so giving up the delta costs no compression.
  std::uint64_t bytes = 0;  // The size of the delta.
};

// Returns one step for each node. A base precedes its deltas, and no chain has more than kRepackDepthMax deltas.
// Commits come first, then trees, blobs and tags, as in PackLayout. kCopy keeps the node's base. The two other ways cut a
// chain: kOnVersion names an object in its first half.
std::deque<PackPlan::Step> OrderRepack(std::vector<RepackNode> nodes);

}  // namespace quorate::objects::internal
