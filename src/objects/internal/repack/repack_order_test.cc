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

TEST(RepackOrderTest, AnyBasesBecomeShortChainsInOrder) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    std::vector<RepackNode> nodes = ChainOf(static_cast<Item>(random() % 400));
    for (RepackNode& node : nodes) {
      node.base =
          random() % (seed + 1) == 0 ? static_cast<Item>(random() % nodes.size()) : node.base;
      node.has_whole = random() % 30 == 0;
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
