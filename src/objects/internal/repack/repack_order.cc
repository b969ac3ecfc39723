#include "objects/internal/repack/repack_order.h"

#include <algorithm>
#include <numeric>

namespace quorate::objects::internal {
namespace {

constexpr Item kNoBase = BitmapIndex::kWhole;

// Returns the nodes that have lost their bases.
std::vector<bool> CutCycles(std::vector<RepackNode>& nodes) {
  std::vector<bool> is_cut(nodes.size());
  std::vector<Item> walk_of(nodes.size(), kNoBase);
  for (Item first = 0; first < nodes.size(); ++first) {
    Item at = first;
    for (; at != kNoBase && walk_of[at] == kNoBase; at = nodes[at].base) {
      walk_of[at] = first;
    }
    if (at == kNoBase || walk_of[at] != first) {
      continue;
    }
    // This walk has met itself. It goes round once more, for a node that need not be compressed.
    Item cut = nodes[at].base;
    while (cut != at && !nodes[cut].has_whole) {
      cut = nodes[cut].base;
    }
    nodes[cut].base = kNoBase;
    is_cut[cut] = true;
  }
  return is_cut;
}

std::vector<Item> ListBasesFirst(const std::vector<RepackNode>& nodes) {
  std::vector<Item> by_type(nodes.size());
  std::iota(by_type.begin(), by_type.end(), 0);
  std::ranges::stable_sort(by_type, {}, [&nodes](Item item) { return nodes[item].type; });
  std::vector<Item> order;
  order.reserve(nodes.size());
  std::vector<bool> is_listed(nodes.size());
  for (const Item first : by_type) {
    const auto before = static_cast<std::ptrdiff_t>(order.size());
    for (Item at = first; at != kNoBase && !is_listed[at]; at = nodes[at].base) {
      is_listed[at] = true;
      order.push_back(at);
    }
    std::reverse(order.begin() + before, order.end());
  }
  return order;
}

// For each node, the longest chain on top of it that could only be cut by compressing an object.
std::vector<std::uint32_t> MeasureLoads(const std::vector<RepackNode>& nodes,
                                        const std::vector<Item>& order) {
  std::vector<std::uint32_t> loads(nodes.size());
  for (auto item = order.rbegin(); item != order.rend(); ++item) {
    if (const RepackNode& node = nodes[*item]; node.base != kNoBase && !node.has_whole) {
      loads[node.base] = std::max(loads[node.base], loads[*item] + 1);
    }
  }
  return loads;
}

// A node after all cuts below it.
struct ChainLink {
  Item base = kNoBase;
  std::uint32_t depth = 0;
  std::uint64_t bytes = 0;  // The sum of the deltas from the start of the chain.
};

// Returns the node below `top` on which the next delta begins a shorter chain. That delta repeats the bytes of all that
// it skips, so the choice has the fewest skipped bytes for each level that it gains. If every cut returned to the start,
// the versions of a growing file would take quadratic space.
Item ChooseBaseOfCut(const std::vector<ChainLink>& links, Item top, std::uint32_t depth_max) {
  constexpr double kBiasToStart = 1.25;  // Deltas of about equal size are no reason to gain less.
  Item best = kNoBase;
  double best_cost = 0;
  for (Item at = top; at != kNoBase; at = links[at].base) {
    const double cost = static_cast<double>(links[top].bytes - links[at].bytes) /
                        (kRepackDepthMax - links[at].depth + 1);
    if (links[at].depth <= depth_max && (best == kNoBase || cost <= kBiasToStart * best_cost)) {
      best_cost = best == kNoBase ? cost : std::min(best_cost, cost);
      best = at;
    }
  }
  return best;
}

}  // namespace

std::deque<PackPlan::Step> OrderRepack(std::vector<RepackNode> nodes) {
  using Way = PackPlan::Way;
  const std::vector<bool> is_cut = CutCycles(nodes);
  const std::vector<Item> order = ListBasesFirst(nodes);
  const std::vector<std::uint32_t> loads = MeasureLoads(nodes, order);
  std::vector<ChainLink> links(nodes.size());
  std::deque<PackPlan::Step> steps;
  for (const Item item : order) {
    const RepackNode& node = nodes[item];
    PackPlan::Step step{
        .item = item, .base = node.base, .way = is_cut[item] ? Way::kWhole : Way::kCopy};
    // One cut where an object is whole anyway saves several further up.
    const std::uint32_t load = node.has_whole ? loads[item] : 0;
    if (node.base != kNoBase && links[node.base].depth + 1 + load > kRepackDepthMax) {
      step.way = load < kRepackDepthMax ? Way::kOnVersion : Way::kWhole;
      step.base = step.way == Way::kOnVersion
                      ? ChooseBaseOfCut(links, node.base,
                                        std::min(kRepackDepthMax / 2, kRepackDepthMax - 1 - load))
                      : kNoBase;
    }
    if (step.base != kNoBase) {
      links[item] = {.base = step.base,
                     .depth = links[step.base].depth + 1,
                     .bytes = links[node.base].bytes + node.bytes};
    }
    steps.push_back(step);
  }
  return steps;
}

}  // namespace quorate::objects::internal
