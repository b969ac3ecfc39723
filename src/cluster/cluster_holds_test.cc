// What the removal of a replica or a node waits for.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "cluster/common/replica_holds.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

// Node 1 leads "a", and node 4 has no replica of it.
class ClusterHoldsTest : public ClusterTest {
 protected:
  void StartFour() {
    partition_ = Replicate("a");
    Start(3);
    ASSERT_TRUE(Eventually([&] { return admin().DescribeLoad(NodeId{3})->replicas_can_move; }));
  }
  ClusterAdmin admin() { return nodes_[0]->node->admin(); }
  std::shared_ptr<Repository> HoldThird() { return HoldReplica(Open(*nodes_[2], "a")).value(); }
  bool ThirdRefersElsewhere() { return nodes_[2]->node->repositories().FindOpen("a") == nullptr; }
  bool HasMoved() {
    return VotersOfLast(*nodes_[0]) == std::vector{NodeId{1}, NodeId{2}, NodeId{4}};
  }
  void MoveThird() { ASSERT_TRUE(admin().MoveReplica(partition_, NodeId{3}, NodeId{4})); }
  std::chrono::nanoseconds AwaitMove() {
    const std::chrono::nanoseconds begun = clock_.Monotonic();
    EXPECT_TRUE(Eventually([&] { return HasMoved(); }));
    return clock_.Monotonic() - begun;
  }
  // Whether the removal of node 3 names this reason for "a".
  testing::AssertionResult WaitsFor(const std::string& words, std::size_t through = 0) {
    std::string reasons;
    const bool found = Eventually([&] {
      reasons.clear();
      const Result<NodeLoad> load = nodes_[through]->node->admin().DescribeLoad(NodeId{3});
      for (const RemovalWait& wait : load ? load->waits_for : std::vector<RemovalWait>()) {
        reasons += wait.repositories == std::vector<std::string>{"a"} ? wait.reason : "";
      }
      return reasons.contains(words);
    });
    return testing::AssertionResult(found) << reasons;
  }

  PartitionId partition_;
};

TEST_F(ClusterHoldsTest, AReplicaMovesWhenItsHoldEnds) {
  StartFour();
  const std::shared_ptr<Repository> unheld = Open(*nodes_[2], "a");
  std::shared_ptr<Repository> held = HoldThird();
  ASSERT_TRUE(admin().DrainNode(NodeId{3}));
  ASSERT_TRUE(Eventually([&] { return ThirdRefersElsewhere(); }));

  std::this_thread::sleep_for(std::chrono::seconds(12));
  EXPECT_FALSE(HasMoved());
  EXPECT_TRUE(World::Write(*held, "other", "1"));

  held.reset();
  EXPECT_TRUE(Eventually([&] { return HasMoved(); }));
}

TEST_F(ClusterHoldsTest, ASilentNodeKeepsItsReplicaForHalfAMinute) {
  Resume("balance");
  StartFour();
  const std::shared_ptr<Repository> held = HoldThird();
  MoveThird();
  ASSERT_TRUE(Eventually([&] { return ThirdRefersElsewhere(); }));

  network_.Pause(AddressOf(2));
  EXPECT_GT(AwaitMove(), std::chrono::seconds(25));
  network_.Resume(AddressOf(2));
}

TEST_F(ClusterHoldsTest, AFarNodeKeepsItsHeldReplicaAlthoughEveryAnswerIsLate) {
  Resume("balance");
  StartFour();
  std::shared_ptr<Repository> held = HoldThird();
  MoveThird();
  ASSERT_TRUE(Eventually([&] { return ThirdRefersElsewhere(); }));

  for (const std::size_t other : {0U, 1U, 3U}) {
    network_.SetDelay(AddressOf(2), AddressOf(other), std::chrono::milliseconds(700));
  }
  std::this_thread::sleep_for(std::chrono::seconds(40));
  EXPECT_FALSE(HasMoved());
  held.reset();
  AwaitMove();
}

TEST_F(ClusterHoldsTest, ANodeWhoseProcessHasEndedDelaysNoMove) {
  Resume("balance");
  StartFour();
  Stop(2);
  MoveThird();
  EXPECT_LT(AwaitMove(), std::chrono::seconds(20));
}

TEST_F(ClusterHoldsTest, ASilentNodeThatIsReplacedDelaysNothing) {
  StartFour();
  network_.Pause(AddressOf(2));
  ASSERT_TRUE(Eventually([&] { return admin().ReplaceNode(NodeId{3}).has_value(); }));
  EXPECT_LT(AwaitMove(), std::chrono::seconds(15));
  network_.Resume(AddressOf(2));
}

TEST_F(ClusterHoldsTest, ARemovalNamesAHeldReplicaAndALostMajority) {
  StartFour();
  const std::shared_ptr<Repository> held = HoldThird();
  EXPECT_TRUE(admin().DescribeLoad(NodeId{3})->waits_for.empty());
  ASSERT_TRUE(admin().RemoveNode(NodeId{3}));
  EXPECT_TRUE(WaitsFor("requests still use the replica on node 3", /*through=*/3));

  Stop(0);
  Stop(1);
  EXPECT_TRUE(WaitsFor("it has no majority", /*through=*/3));
}

TEST_F(ClusterHoldsTest, ARemovalNamesACopy) {
  configure_ = [](NodeOptions& options) { options.copy_bytes_per_second = 1; };
  StartFour();
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_TRUE(admin().RemoveNode(NodeId{3}));
  EXPECT_TRUE(WaitsFor("node 4 is copying it"));
}

TEST_F(ClusterHoldsTest, ACopyEndsWithItsRepository) {
  configure_ = [](NodeOptions& options) { options.copy_bytes_per_second = 1; };
  StartFour();
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_TRUE(admin().RemoveNode(NodeId{3}));
  ASSERT_TRUE(WaitsFor("node 4 is copying it"));

  ASSERT_TRUE(nodes_[0]->Delete("a"));

  EXPECT_TRUE(Eventually([&] { return nodes_[3]->logger.Count("partition not copied") > 0; }));
}

TEST_F(ClusterHoldsTest, ARemovalNamesTheLfsFilesOfARepositoryThatIsLost) {
  StartFour();
  // A file in place of a folder keeps the hand-over from ending before the voters are lost.
  const std::string folder =
      fmt::format("{}/2/partitions/{}/lfs", folder_.path(), partition_.value);
  std::filesystem::create_directories(folder);
  std::ofstream(folder + "/00") << "no folder";
  ASSERT_TRUE(admin().RemoveNode(NodeId{3}));
  ASSERT_TRUE(WaitsFor("node 3 keeps the LFS files until a voter"));

  Stop(0);
  Stop(1);
  Stop(3);
  EXPECT_TRUE(
      WaitsFor(folder + " on node 3, and run `quorate repo delete a --force`", /*through=*/2));
}

}  // namespace
}  // namespace quorate::cluster
