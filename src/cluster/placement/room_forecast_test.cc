#include "cluster/placement/room_forecast.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace quorate::cluster {
namespace {

// Ten repositories of 101 bytes on the first three nodes.
Groups TenThatShare(std::uint64_t shared) {
  Groups groups;
  for (PartitionId id{2}; groups.size() < 10; id = id.Next()) {
    groups[id] = {.partition = id,
                  .voters = {NodeId{1}, NodeId{2}, NodeId{3}},
                  .bytes = 101,
                  .shared = shared,
                  .family = PartitionId{2}};
  }
  return groups;
}

TEST(RoomForecastTest, FiveReplicasNeedRoomOnBothNewNodes) {
  const NodeSpaceMap targets = {
      {NodeId{1}, {.spare = 5000}}, {NodeId{4}, {.spare = 5000}}, {NodeId{5}, {.spare = 200}}};
  const RoomForecast unrelated = ForecastRoom(TenThatShare(0), targets, {}, 5);
  EXPECT_EQ(unrelated.bytes, 2020U);
  EXPECT_EQ(unrelated.missing_bytes, 810U);
  EXPECT_EQ(unrelated.short_nodes, std::vector{NodeId{5}});

  const RoomForecast forks = ForecastRoom(TenThatShare(100), targets, {}, 5);
  EXPECT_EQ(forks.bytes, 220U);
  EXPECT_EQ(forks.missing_bytes, 0U);
}

TEST(RoomForecastTest, TheReplicasOfANodeGoToAllOthersAndAFamilyToOne) {
  const NodeSpaceMap targets = {{NodeId{4}, {.spare = 600}}, {NodeId{5}, {.spare = 600}}};
  EXPECT_EQ(ForecastRoom(TenThatShare(0), targets, {NodeId{3}}, 3).missing_bytes, 0U);
  EXPECT_EQ(ForecastRoom(TenThatShare(0), targets, {NodeId{2}, NodeId{3}}, 3).missing_bytes, 820U);
  EXPECT_EQ(ForecastRoom(TenThatShare(100), targets, {NodeId{3}}, 3).bytes, 110U);
}

TEST(RoomForecastTest, AClusterThatShrinksCopiesNothing) {
  const NodeSpaceMap targets = {{NodeId{1}, {.spare = 0}}, {NodeId{2}, {.spare = 0}}};
  EXPECT_EQ(ForecastRoom(TenThatShare(0), targets, {NodeId{3}}, 3).bytes, 0U);
}

}  // namespace
}  // namespace quorate::cluster
