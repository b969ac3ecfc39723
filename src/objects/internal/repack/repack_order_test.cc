#include "objects/internal/repack/repack_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

namespace quorate::objects::internal {
namespace {

using Way = PackPlan::Way;

std::vector<RepackNode> ChainOf(Item deltas) {
  std::vector<RepackNode> nodes(deltas + 1);
  for (Item item = 1; item <= deltas; ++item) {
    nodes[item].base = item - 1;
  }
  return nodes;
}

std::vector<Item> CutsIn(const std::vector<RepackNode>& nodes) {
  std::vector<Item> cuts;
  for (const PackPlan::Step& step : OrderRepack(nodes)) {
    if (step.way != Way::kCopy) {
      cuts.push_back(step.item);
    }
  }
  return cuts;
}

TEST(RepackOrderTest, CutsOnlyWhatItMustAndWhereThatIsFree) {
  EXPECT_EQ(CutsIn(ChainOf(kRepackDepthMax)), std::vector<Item>());
  std::vector<RepackNode> nodes = ChainOf(60);
  EXPECT_EQ(CutsIn(nodes), std::vector<Item>{51});
  nodes[30].has_whole = true;
  EXPECT_EQ(CutsIn(nodes), std::vector<Item>{30});
  nodes.resize(40);
  nodes[0].base = 39;
  EXPECT_EQ(CutsIn(nodes), std::vector<Item>{30});
}

TEST(RepackOrderTest, TheCutsOfAGrowingFileRepeatItsBytesOnlyOnce) {
  constexpr std::uint64_t kAdded = 100;
  for (const Item joined_at_once : {7U, 800U}) {
    std::vector<RepackNode> nodes(1);
    while (nodes.size() < 800) {
      for (Item i = 0; i < joined_at_once; ++i) {
        nodes.push_back({.base = static_cast<Item>(nodes.size() - 1), .bytes = kAdded});
      }
      for (const PackPlan::Step& step : OrderRepack(nodes)) {
        nodes[step.item].base = step.base;
        nodes[step.item].bytes = step.item == 0 ? 0 : (step.item - step.base) * kAdded;
      }
    }
    std::uint64_t bytes = 0;
    for (const RepackNode& node : nodes) {
      bytes += node.bytes;
    }
    EXPECT_LE(bytes, nodes.size() * kAdded * 9 / 4) << joined_at_once;
  }
}

TEST(RepackOrderTest, AnyBasesBecomeShortChainsInOrder) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    std::vector<RepackNode> nodes = ChainOf(static_cast<Item>(random() % 400));
    for (RepackNode& node : nodes) {
      node.base =
          random() % (seed + 1) == 0 ? static_cast<Item>(random() % nodes.size()) : node.base;
      node.has_whole = random() % 30 == 0;
      node.bytes = random() % 20 == 0 ? 5000 : 100;
    }
    std::map<Item, std::uint32_t> depths;
    for (const PackPlan::Step& step : OrderRepack(nodes)) {
      const bool is_whole = step.base == BitmapIndex::kWhole;
      ASSERT_TRUE(is_whole || depths.contains(step.base)) << seed;
      ASSERT_TRUE(step.way != Way::kCopy || step.base == nodes[step.item].base) << seed;
      ASSERT_TRUE(depths.emplace(step.item, is_whole ? 0 : depths[step.base] + 1).second) << seed;
      ASSERT_LE(depths[step.item], kRepackDepthMax) << seed;
    }
    EXPECT_EQ(depths.size(), nodes.size());
  }
}

}  // namespace
}  // namespace quorate::objects::internal
