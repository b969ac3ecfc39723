#include "cluster/liveness/node_capacity.h"

#include <gtest/gtest.h>

namespace quorate::cluster {
namespace {

constexpr std::uint64_t kGiB = 1 << 30;

TEST(NodeCapacityTest, DisksCountOnceTheyAreFilledToSomeExtent) {
  NodeSpaceMap rooms = {{NodeId{1}, {.held = 0, .spare = 100 * kGiB}},
                        {NodeId{2}, {.held = 0, .spare = 1000 * kGiB}},
                        {NodeId{3}, {}}};  // Of an earlier release.
  EXPECT_EQ(WeighRooms(rooms, 0), (Weights{{NodeId{1}, 1}, {NodeId{2}, 1}, {NodeId{3}, 1}}));
  rooms[NodeId{1}].held = rooms[NodeId{2}].held = 150 * kGiB;
  EXPECT_EQ(WeighRooms(rooms, 0), (Weights{{NodeId{1}, 0.1}, {NodeId{2}, 1}, {NodeId{3}, 1}}));
}

TEST(NodeCapacityTest, AReplicaGoesWhereItFits) {
  const NodeSpaceMap rooms = {{NodeId{1}, {.held = 0, .spare = 40 * kGiB}},
                              {NodeId{2}, {.held = 0, .spare = 60 * kGiB}}};
  const Weights weights = WeighRooms(rooms, 50 * kGiB);
  EXPECT_EQ(weights.at(NodeId{1}), 0);
  EXPECT_EQ(weights.at(NodeId{2}), 1);
}

TEST(NodeCapacityTest, AForkFitsBesideItsOriginAndPrefersThatNode) {
  const NodeSpaceMap rooms = {{NodeId{1}, {.spare = kGiB}},
                              {NodeId{2}, {.spare = kGiB}},
                              {NodeId{3}, {.spare = 100 * kGiB}}};
  const Weights weights = WeighRooms(rooms, 5 * kGiB + 1000, {{NodeId{1}, 5 * kGiB}});
  EXPECT_EQ(weights.at(NodeId{2}), 0);
  EXPECT_GT(weights.at(NodeId{1}), 100 * weights.at(NodeId{3}));
}

}  // namespace
}  // namespace quorate::cluster
