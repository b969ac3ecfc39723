// How the replicas of many repositories, and of forks, spread over the nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/testing/prng.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

class ClusterBalanceTest : public ClusterTest {
 protected:
  static constexpr std::uint64_t kFamilyBytes = 2 << 20;

  ClusterAdmin admin() { return nodes_[0]->node->admin(); }
  NodeLoad LoadOf(std::uint64_t node) {
    const Result<NodeLoad> load = admin().DescribeLoad(NodeId{node});
    return load ? *load : NodeLoad();
  }

  // An origin and five forks on three nodes.
  void ReplicateFamily() {
    Replicate("origin");
    Prng prng(1);
    std::string noise;
    while (noise.size() < kFamilyBytes) {
      AppendBigEndian64(noise, prng.Next());
    }
    ASSERT_TRUE(Push(*nodes_[0], "origin", noise));
    for (const char* name : {"a", "b", "c", "d", "e"}) {
      ASSERT_TRUE(nodes_[0]->node->repositories().Fork(
          {.from = "origin", .to = name, .actor = "ann", .stage_refs = [](auto&&...) {
             return Ok();
           }}));
    }
    ASSERT_TRUE(Eventually([&] { return LoadOf(3).shared_bytes >= 5 * kFamilyBytes; }));
  }

  void StartWithRoom(std::size_t index, std::uint64_t bytes) {
    World& node = Prepare(index);
    node.mounts.SetSpace(
        "", env::FreeSpace{.bytes = node.options.free_bytes_min + bytes, .files = 1 << 30});
    Start(node);
  }
};

TEST_F(ClusterBalanceTest, SleepingRepositoriesMoveSideBySide) {
  Resume("balance");
  idle_close_after_ = std::chrono::seconds(1);
  Replicate("r");
  for (int i = 1; i < 24; ++i) {
    ASSERT_TRUE(nodes_[0]->Create("r" + std::to_string(i)));
  }
  ASSERT_TRUE(Eventually([&] { return LoadOf(1).leads + LoadOf(2).leads + LoadOf(3).leads == 1; }));

  Start(3);
  std::ptrdiff_t most = 0;
  const auto moves = [](const PartitionDescription& one) { return !one.learners.empty(); };
  EXPECT_TRUE(Eventually([&] {
    most = std::max(most, std::ranges::count_if(admin().DescribeCluster()->partitions, moves));
    return std::ranges::all_of(std::vector{1U, 2U, 3U, 4U},
                               [&](unsigned node) { return LoadOf(node).replicas == 18; });
  }));
  EXPECT_GT(most, 4);
}

TEST_F(ClusterBalanceTest, TheForksOfALeavingNodeGoToOneOther) {
  ReplicateFamily();
  Start(3);
  Start(4);
  ASSERT_TRUE(Eventually([&] { return admin().ForecastRoom({}, 5).has_value(); }));
  ASSERT_TRUE(admin().RemoveNode(NodeId{3}));
  ASSERT_TRUE(Eventually([&] { return LoadOf(4).replicas + LoadOf(5).replicas == 6; }));
  EXPECT_EQ(std::max(LoadOf(4).replicas, LoadOf(5).replicas), 6U);
}

TEST_F(ClusterBalanceTest, TheForecastCountsAFamilyOnceOnEachNode) {
  ReplicateFamily();
  StartWithRoom(3, 2 * kFamilyBytes);
  StartWithRoom(4, kFamilyBytes / 2);
  ASSERT_TRUE(Eventually([&] {
    const Result<RoomForecast> five = admin().ForecastRoom({}, 5);
    return five && five->unknown_nodes.empty();
  }));
  EXPECT_EQ(admin().ForecastRoom({}, 5)->short_nodes, std::vector{NodeId{5}});
  EXPECT_EQ(admin().ForecastRoom(NodeId{3}, 0)->missing_bytes, 0U);

  Stop(3);
  EXPECT_TRUE(Eventually(
      [&] { return admin().ForecastRoom(NodeId{3}, 0)->unknown_nodes == std::vector{NodeId{4}}; }));
}

// The leader takes the repository for empty, and chooses the only free node.
TEST_F(ClusterBalanceTest, AReplicaThatDoesNotFitGoesToAnotherNode) {
  Replicate("a");
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  StartWithRoom(3, 100);
  ASSERT_TRUE(Eventually([&] { return LoadOf(3).replicas_can_move; }));
  ASSERT_TRUE(admin().RemoveNode(NodeId{3}));
  EXPECT_TRUE(Eventually([&] {
    return std::ranges::any_of(LoadOf(3).waits_for, [](const RemovalWait& wait) {
      return wait.reason.starts_with("no other node has room");
    });
  }));

  World& fifth = Start(4);
  EXPECT_TRUE(Eventually([&] {
    return VotersOfLast(fifth) == std::vector{NodeId{1}, NodeId{2}, NodeId{5}};
  }));
}

TEST_F(ClusterBalanceTest, ReadsGoToAllReplicasAndWritesToOne) {
  Replicate("a");
  World& fourth = Start(3);
  for (std::size_t index = 0; index < 3; ++index) {
    nodes_[index]->node->membership().Announce("host:" + std::to_string(index + 1));
  }
  const World::Found found = fourth.Find("a");
  ASSERT_FALSE(found);
  const NoLocalReplica* const elsewhere = NoLocalReplicaOf(found.error());
  ASSERT_NE(elsewhere, nullptr);
  const auto count_nodes = [elsewhere](Preference preference) {
    std::set<NodeId> nodes;
    for (int request = 0; request < 30; ++request) {
      auto [done, result] = World::Promise<Result<Referral>>();
      elsewhere->Refer({}, preference, {}, std::move(done));
      nodes.insert(result.get().value().node);
    }
    return nodes.size();
  };
  EXPECT_TRUE(Eventually([&] { return count_nodes(Preference::kAny) == 3; }));
  EXPECT_EQ(count_nodes(Preference::kLeader), 1U);
}

}  // namespace
}  // namespace quorate::cluster
