#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <string>
#include <vector>

#include "cluster/cluster_admin.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

class FiveNodesTest : public ClusterTest {
 protected:
  void StartAll() {
    Replicate("a");
    Start(3);
    Start(4);
    ASSERT_TRUE(Eventually([&] { return CountAlive() == 5; }));
  }
  std::ptrdiff_t CountAlive() {
    return std::ranges::count(nodes_[0]->node->membership().DescribeNodes(), true,
                              &NodeDescription::alive);
  }
  // So many nodes have a replica, and all of them sleep.
  bool SleepsWith(std::size_t voters) {
    std::size_t replicas = 0;
    for (const auto& node : nodes_) {
      const std::size_t known = VotersOf(*node, "a");
      if ((known != 0 && known != voters) || node->metrics.Value("quorate_partitions_open") > 0) {
        return false;
      }
      replicas += known == voters ? 1 : 0;
    }
    return replicas == voters;
  }
  ClusterAdmin admin() { return nodes_[0]->node->admin(); }
};

TEST_F(FiveNodesTest, ANodeThatIsCutOffBeginsNoRepositoryOnNodesThatAreLost) {
  ASSERT_NO_FATAL_FAILURE(StartAll());
  ASSERT_TRUE(Eventually(
      [&] { return nodes_[0]->node->admin().DescribePartitions()->front().voters.size() == 5; }));
  Stop(3);
  Stop(4);
  network_.Cut(AddressOf(0), AddressOf(1));
  network_.Cut(AddressOf(0), AddressOf(2));
  ASSERT_TRUE(Eventually([&] { return CountAlive() == 1; }));
  std::vector<std::future<World::Found>> creations;
  creations.reserve(30);
  for (int i = 0; i < 30; ++i) {
    creations.push_back(nodes_[0]->CreateLater("new-" + std::to_string(i)));
  }

  network_.Heal();

  for (auto& creation : creations) {
    const World::Found created = creation.get();
    EXPECT_TRUE(created) << created.error().ToString();
  }
}

TEST_F(FiveNodesTest, ASleepingRepositoryFollowsTheNumberOfReplicas) {
  idle_close_after_ = std::chrono::milliseconds(500);
  StartAll();
  ASSERT_TRUE(Eventually([&] { return SleepsWith(3); }));

  ASSERT_TRUE(admin().SetReplicas(5));
  ASSERT_TRUE(Eventually([&] { return SleepsWith(5); }));
  EXPECT_EQ(Read(*nodes_[4], "a", "k"), "1");
  ASSERT_TRUE(Eventually([&] { return SleepsWith(5); }));

  ASSERT_TRUE(admin().SetReplicas(3));
  EXPECT_TRUE(Eventually([&] { return SleepsWith(3); }));
}

TEST_F(FiveNodesTest, FullNodesGoBackToThreeReplicas) {
  idle_close_after_ = std::chrono::milliseconds(500);
  StartAll();
  ASSERT_TRUE(admin().SetReplicas(5));
  ASSERT_TRUE(Eventually([&] { return SleepsWith(5); }));
  for (const auto& node : nodes_) {
    node->mounts.SetSpace("", env::FreeSpace{.bytes = 0, .files = 1 << 30});
  }
  ASSERT_TRUE(Eventually([&] {
    return std::ranges::none_of(nodes_[0]->node->membership().DescribeNodes(),
                                [](const NodeDescription& node) { return node.problems.empty(); });
  }));

  ASSERT_TRUE(admin().SetReplicas(3));
  EXPECT_TRUE(Eventually([&] { return SleepsWith(3); }));
}

TEST_F(FiveNodesTest, RepositoriesWakeWithinTheLimitOfOpenOnes) {
  constexpr std::size_t kOpenMax = 32;
  configure_ = [](NodeOptions& options) { options.open_partitions_max = kOpenMax; };
  idle_close_after_ = std::chrono::milliseconds(500);
  StartAll();
  for (std::size_t i = 0; i < kOpenMax + 10; ++i) {
    ASSERT_TRUE(nodes_[0]->Create("r" + std::to_string(i)));
  }
  ASSERT_TRUE(Eventually([&] { return SleepsWith(3); }));

  // An election then outlasts several polls of the waker.
  for (std::size_t a = 0; a < nodes_.size(); ++a) {
    for (std::size_t b = 0; b < a; ++b) {
      network_.SetDelay(AddressOf(a), AddressOf(b), std::chrono::milliseconds(100));
    }
  }

  ASSERT_TRUE(admin().SetReplicas(5));
  // A finished group is open until it sleeps again, but takes no place from a client.
  std::size_t most_unfinished = 0;
  const auto count_unfinished = [&] {
    auto unfinished = nodes_[0]->node->admin().DescribePartitions().value();
    std::erase_if(unfinished, [](const auto& one) { return one.voters.size() == 5; });
    const auto open = std::ranges::count_if(unfinished, [&](const auto& one) {
      return !one.repositories.empty() &&
             nodes_[0]->node->repositories().FindOpen(one.repositories.front()) != nullptr;
    });
    most_unfinished = std::max(most_unfinished, static_cast<std::size_t>(open));
    return unfinished.size();
  };
  while (const std::size_t left = count_unfinished()) {
    ASSERT_TRUE(Eventually([&] { return count_unfinished() < left; }));
  }
  EXPECT_LE(most_unfinished, kOpenMax);
}

TEST_F(FiveNodesTest, ANewRepositoryHasFiveVotersWhileTwoNodesAreDown) {
  StartAll();
  ASSERT_TRUE(admin().SetReplicas(5));
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[4], "a") == 5; }));
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->node->meta().members().voters.size() == 5; }));
  Stop(0);
  EXPECT_EQ(Start(0).node->membership().replicas(), 5U);
  ASSERT_EQ(Read(*nodes_[0], "a", "k"), "1");
  Stop(1);
  Stop(2);
  ASSERT_TRUE(Eventually([&] { return CountAlive() == 3; }));

  ASSERT_TRUE(nodes_[0]->Create("b"));
  EXPECT_EQ(VotersOf(*nodes_[0], "b"), 5U);
  EXPECT_TRUE(Write(*nodes_[3], "a", "k", "2"));
  EXPECT_TRUE(admin().SetReplicas(5)) << "repeating the command needs only a majority";
}

TEST_F(FiveNodesTest, ASixthNodeReplacesOneOfTwoThatAreDown) {
  StartAll();
  ASSERT_TRUE(admin().SetReplicas(5));
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[4], "a") == 5; }));
  Stop(3);
  Stop(4);
  ASSERT_TRUE(Eventually([&] { return CountAlive() == 3; }));
  EXPECT_EQ(admin().ReplaceNode(NodeId{5}).error().code(), Code::kConflict);
  Start(5);
  ASSERT_TRUE(Eventually([&] { return CountAlive() == 4; }));

  ASSERT_TRUE(admin().ReplaceNode(NodeId{5}));
  EXPECT_TRUE(Eventually([&] { return VotersOfLast(*nodes_[0]).back() == NodeId{6}; }));
}

TEST_F(FiveNodesTest, FiveReplicasNeedFiveNodesThatRun) {
  StartAll();
  Stop(4);
  ASSERT_TRUE(Eventually([&] { return CountAlive() == 4; }));

  EXPECT_EQ(admin().SetReplicas(4).error().code(), Code::kInvalidArgument);
  EXPECT_THAT(admin().SetReplicas(5).error().message(),
              ::testing::HasSubstr("the cluster has 4; node 5 cannot be reached"));
  EXPECT_EQ(nodes_[0]->node->membership().CountReplicasKept(), 3U);
}

}  // namespace
}  // namespace quorate::cluster
