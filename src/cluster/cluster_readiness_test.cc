// Nodes that an orchestrator stops as soon as the others have caught up, and that may return with an empty disk.
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "base/fault_point.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/replica_ids.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

using namespace std::chrono_literals;

class ClusterReadinessTest : public ClusterTest {
 protected:
  ClusterReadinessTest() {
    configure_ = [this](NodeOptions& options) {
      options.peer_address = Advertised(options.peer_address);
      options.copy_bytes_per_second = copy_bytes_per_second_;
      options.join.clear();
      for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (nodes_[i] != nullptr && nodes_[i]->node != nullptr) {
          options.join.push_back(Advertised(AddressOf(i)));
        }
      }
    };
  }

  std::string Advertised(const std::string& node) const {
    return (has_names_ ? node : "10.0.0." + node.substr(node.size() - 1)) + ":7081";
  }
  std::string DataOf(std::size_t index) const {
    return folder_.path() + "/" + std::to_string(index);
  }

  void Form(std::size_t count, const std::vector<std::string>& names = {"a"}) {
    for (std::size_t i = 0; i < count; ++i) {
      Start(i);
    }
    ASSERT_TRUE(AllCatchUp());
    for (const std::string& name : names) {
      ASSERT_TRUE(nodes_[0]->Create(name));
      ASSERT_TRUE(Write(*nodes_[0], name, "k", "1"));
    }
  }
  bool HasCaughtUp(std::size_t index) const {
    return nodes_[index]->node->membership().CheckCaughtUp() &&
           nodes_[index]->node->membership().CheckReady();
  }
  bool AllCatchUp() const {
    return Eventually([this] {
      for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (nodes_[i] != nullptr && !HasCaughtUp(i)) {
          return false;
        }
      }
      return true;
    });
  }
  // The former disk stays beside the new one.
  void StartEmpty(std::size_t index) {
    std::filesystem::rename(DataOf(index), DataOf(index) + ".old");
    Start(index);
  }
  std::vector<std::uint64_t> ListNodes(std::size_t through) const {
    std::vector<std::uint64_t> ids;
    for (const NodeDescription& node : nodes_[through]->node->membership().DescribeNodes()) {
      ids.push_back(node.id.value);
    }
    return ids;
  }
  bool AllSleep() const {
    return Eventually([this] {
      return std::ranges::all_of(nodes_, [](const auto& node) {
        return node == nullptr || node->metrics.Value("quorate_partitions_open") == 0;
      });
    });
  }
  bool HasLogged(std::size_t index, std::string_view text) const {
    return std::ranges::any_of(nodes_[index]->logger.lines(),
                               [text](const std::string& line) { return line.contains(text); });
  }

  bool has_names_ = true;
  std::uint64_t copy_bytes_per_second_ = 0;
};

TEST_F(ClusterReadinessTest, AllDisksAreReplacedInTurnWithoutACommand) {
  idle_close_after_ = 1s;
  Form(3, {"a", "b", "c"});
  for (std::size_t i = 0; i < 3; ++i) {
    ASSERT_TRUE(i != 1 || AllSleep());
    Stop(i);
    StartEmpty(i);
    ASSERT_TRUE(AllCatchUp());
  }
  Stop(0);
  for (const char* name : {"a", "b", "c"}) {
    EXPECT_EQ(Read(*nodes_[2], name, "k"), "1");
  }
  EXPECT_TRUE(Eventually([&] { return ListNodes(2) == std::vector<std::uint64_t>{4, 5, 6}; }));
}

TEST_F(ClusterReadinessTest, NewNodesThatRestartStillWaitForTheirFirstCopies) {
  copy_bytes_per_second_ = 1;  // No copy ends.
  Form(1);
  ASSERT_TRUE(Push(*nodes_[0], "a", std::string(1000, 'x')));
  for (const std::size_t i : {1U, 2U}) {
    Start(i);
  }
  std::this_thread::sleep_for(10s);
  for (const std::size_t i : {1U, 2U}) {
    Stop(i);
    Start(i);
  }
  std::this_thread::sleep_for(20s);
  EXPECT_FALSE(nodes_[1]->node->membership().CheckCaughtUp());
  EXPECT_FALSE(nodes_[2]->node->membership().CheckCaughtUp());
}

TEST_F(ClusterReadinessTest, ASleepingReplicaThatLagsCatchesUpFirstAndAnEqualOneSleepsOn) {
  idle_close_after_ = 1s;
  Form(3, {"a", "b"});
  ASSERT_TRUE(AllSleep());
  const auto applied = [this](std::size_t partition) {
    return nodes_[2]->node->admin().DescribePartitions()->at(partition).applied;
  };
  const Lsn unchanged = applied(2);
  Stop(2);
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));
  const Lsn written = Open(*nodes_[0], "a")->transactions().status().applied;
  ASSERT_TRUE(AllSleep());
  Start(2);
  ASSERT_TRUE(AllCatchUp());
  EXPECT_GE(applied(1), written);
  EXPECT_EQ(applied(2), unchanged);
}

TEST_F(ClusterReadinessTest, ANodeWaitsForACutLinkButNeverAgain) {
  Form(3);
  Stop(2);
  network_.Cut(Advertised(AddressOf(1)), Advertised(AddressOf(2)));
  Start(2);
  std::this_thread::sleep_for(20s);
  EXPECT_TRUE(nodes_[2]->node->membership().CheckReady());
  EXPECT_FALSE(nodes_[2]->node->membership().CheckCaughtUp());
  network_.Heal();
  ASSERT_TRUE(AllCatchUp());
  Stop(1);
  std::this_thread::sleep_for(10s);
  EXPECT_TRUE(HasCaughtUp(2));
}

TEST_F(ClusterReadinessTest, LostNodesAndALostRepositoryKeepNoRestartedNodeWaiting) {
  Form(5);
  const std::vector<NodeId> voters = VotersOfLast(*nodes_[0]);
  ASSERT_EQ(voters.size(), 3U);
  for (std::size_t i = 0; i < 5; ++i) {
    Stop(i);
  }
  for (std::size_t i = 0; i < 5; ++i) {
    if (NodeId{i + 1} != voters[1] && NodeId{i + 1} != voters[2]) {
      Start(i);
    }
  }
  EXPECT_TRUE(AllCatchUp());
}

TEST_F(ClusterReadinessTest, ARepositoryThatIsDamagedEverywhereKeepsNoNodeWaiting) {
  Form(3);
  const PartitionId partition = Open(*nodes_[2], "a")->partition();
  for (std::size_t i = 0; i < 3; ++i) {
    ASSERT_EQ(Read(*nodes_[i], "a", "k"), "1");
  }
  for (std::size_t i = 0; i < 3; ++i) {
    nodes_[i]->Close();
    ASSERT_TRUE(nodes_[i]->DamageNewestEntry(partition));
  }
  Start(0);
  Start(1);
  StartEmpty(2);
  EXPECT_TRUE(AllCatchUp());
  EXPECT_TRUE(HasLogged(2, "readiness does not wait for a partition"));
  // The former disk may have the only intact replica.
  std::this_thread::sleep_for(10s);
  EXPECT_EQ(ListNodes(0), (std::vector<std::uint64_t>{1, 2, 3, 4}));
}

TEST_F(ClusterReadinessTest, AnAddressAloneTakesNothingOverAndWaitsForTheCommand) {
  has_names_ = false;
  Form(3);
  Stop(2);
  StartEmpty(2);
  std::this_thread::sleep_for(30s);
  EXPECT_FALSE(nodes_[2]->node->membership().CheckCaughtUp());
  EXPECT_EQ(ListNodes(0), (std::vector<std::uint64_t>{1, 2, 3, 4}));
  ASSERT_TRUE(nodes_[0]->node->admin().RemoveNode(NodeId{3}));
  ASSERT_TRUE(AllCatchUp());
  Stop(1);
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "1");
}

TEST_F(ClusterReadinessTest, TheOldDiskBringsBackARepositoryThatCouldNotMove) {
  Form(5);
  const std::vector<NodeId> voters = VotersOfLast(*nodes_[0]);
  ASSERT_EQ(voters.size(), 3U);
  const std::size_t wiped = voters[1].value - 1;
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->node->meta().members().voters.size() == 5; }));
  Stop(voters[2].value - 1);
  Stop(wiped);
  StartEmpty(wiped);
  std::this_thread::sleep_for(40s);
  EXPECT_FALSE(nodes_[wiped]->node->membership().CheckCaughtUp());

  Stop(wiped);
  std::filesystem::remove_all(DataOf(wiped));
  std::filesystem::rename(DataOf(wiped) + ".old", DataOf(wiped));
  Start(wiped);
  ASSERT_TRUE(AllCatchUp());
  EXPECT_EQ(Read(*nodes_[wiped], "a", "k"), "1");
  EXPECT_TRUE(Eventually([&] {
    return ListNodes(0) == std::vector<std::uint64_t>{1, 2, 3, 4, 5};
  }));
}

TEST_F(ClusterReadinessTest, SuccessorsGetNoOtherVotesAndBothOldDisksCanReturn) {
  Resume("balance");
  Form(5, {"a", "b", "c", "d", "e", "f", "g", "h"});
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->node->meta().members().voters.size() == 5; }));
  std::this_thread::sleep_for(30s);  // For the balancer.
  std::vector<NodeId> emptied = VotersOfLast(*nodes_[0]);
  emptied.erase(emptied.begin());
  for (const NodeId node : emptied) {
    Stop(node.value - 1);
  }
  for (const NodeId node : emptied) {
    StartEmpty(node.value - 1);
  }
  std::this_thread::sleep_for(40s);
  ASSERT_TRUE(nodes_[0]->Create("new"));

  EXPECT_LT(VotersOfLast(*nodes_[0]).back(), NodeId{6});
  EXPECT_FALSE(nodes_[emptied[0].value - 1]->node->membership().CheckWithinShare("other"));
  const ClusterDescription cluster = nodes_[0]->node->admin().DescribeCluster().value();
  for (const PartitionDescription& one : cluster.partitions) {
    const auto is_new = [](NodeId voter) { return voter >= NodeId{6}; };
    EXPECT_TRUE(one.id == kMetaPartition || std::ranges::count_if(one.voters, is_new) < 2);
  }
  const PartitionId last = cluster.partitions.back().id;
  EXPECT_FALSE(nodes_[0]->node->admin().MoveReplica(last, NodeId{1}, NodeId{6}));

  for (const NodeId node : emptied) {
    Stop(node.value - 1);
    std::filesystem::remove_all(DataOf(node.value - 1));
    std::filesystem::rename(DataOf(node.value - 1) + ".old", DataOf(node.value - 1));
  }
  for (const NodeId node : emptied) {
    Start(node.value - 1);
  }
  EXPECT_TRUE(Eventually([&] {
    return ListNodes(0) == std::vector<std::uint64_t>{1, 2, 3, 4, 5};
  }));
}

TEST_F(ClusterReadinessTest, AMemberUnderTheNameOfAnotherReplacesNoNodeAndIsNotReplaced) {
  Form(3);
  Stop(1);
  Stop(2);
  for (int starts = 0; starts < 2; ++starts) {
    World& moved = Prepare(2);
    moved.options.peer_address = Advertised(AddressOf(1));
    Start(moved);
    ASSERT_TRUE(AllCatchUp());
    std::this_thread::sleep_for(20s);
    Stop(2);
  }
  Start(1);  // The catalog lists node 3 under its name now.
  ASSERT_TRUE(AllCatchUp());
  std::this_thread::sleep_for(20s);

  EXPECT_EQ(ListNodes(0), (std::vector<std::uint64_t>{1, 2, 3}));
  EXPECT_EQ(VotersOfLast(*nodes_[0]).size(), 3U);
}

TEST_F(ClusterReadinessTest, ASuccessorThatRestartsFinishesItsTakeover) {
  copy_bytes_per_second_ = 1;
  Form(3);
  ASSERT_TRUE(Push(*nodes_[0], "a", std::string(1000, 'x')));
  Stop(2);
  StartEmpty(2);
  std::this_thread::sleep_for(10s);
  ASSERT_EQ(ListNodes(0).size(), 4U);

  Stop(2);
  copy_bytes_per_second_ = 0;
  Start(2);

  EXPECT_TRUE(Eventually([&] { return ListNodes(0) == std::vector<std::uint64_t>{1, 2, 4}; }));
}

TEST_F(ClusterReadinessTest, AnEmptyDiskWaitsForTheVoterThatItsRepositoryNeeds) {
  Form(5);
  const std::vector<NodeId> voters = VotersOfLast(*nodes_[0]);
  ASSERT_EQ(voters.size(), 3U);
  const std::size_t wiped = voters[1].value - 1;
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->node->meta().members().voters.size() == 5; }));
  Stop(voters[2].value - 1);
  Stop(wiped);
  StartEmpty(wiped);
  std::this_thread::sleep_for(40s);
  EXPECT_FALSE(nodes_[wiped]->node->membership().CheckCaughtUp());

  Start(voters[2].value - 1);
  ASSERT_TRUE(AllCatchUp());
  Stop(voters[0].value - 1);
  EXPECT_EQ(Read(*nodes_[voters[2].value - 1], "a", "k"), "1");
}

TEST_F(ClusterReadinessTest, AnOldDiskThatReturnsLateDisplacesNoNode) {
  Form(3);
  Stop(2);
  StartEmpty(2);
  ASSERT_TRUE(Eventually([&] { return ListNodes(0) == std::vector<std::uint64_t>{1, 2, 4}; }));
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));
  Stop(2);
  std::filesystem::rename(DataOf(2), DataOf(2) + ".new");
  std::filesystem::rename(DataOf(2) + ".old", DataOf(2));
  Start(2);
  std::this_thread::sleep_for(20s);
  EXPECT_FALSE(nodes_[2]->node->membership().CheckCaughtUp());
  EXPECT_EQ(ListNodes(0), (std::vector<std::uint64_t>{1, 2, 4}));
  EXPECT_EQ(Read(*nodes_[1], "a", "k"), "2");
}

TEST_F(ClusterReadinessTest, ANodeWithoutAVoteIsNotReadyWithoutAMajority) {
  Form(4);
  const txn::TransactionManager::Members members = nodes_[3]->node->meta().members();
  ASSERT_EQ(members.voters.size(), 3U);
  for (const NodeId voter : NodesBut(NodeOf(members.leader), members.voters, {})) {
    network_.Kill(Advertised(AddressOf(voter.value - 1)));
  }
  EXPECT_TRUE(Eventually([&] { return !nodes_[3]->node->membership().CheckContact(); }));
}

TEST_F(ClusterReadinessTest, ANodeWhoseCatalogStandsStillIsNotReadyOnceItRefusesTokens) {
  Form(3, {});
  ASSERT_TRUE(ArmFaultPoints("txn.before_apply=delay:330000@1"));
  nodes_[0]->CreateLater("a").wait_for(1s);
  std::this_thread::sleep_for(320s);
  int refusing = 0;
  for (const auto& world : nodes_) {
    const bool takes_tokens = world->node->access().CheckCurrent().has_value();
    EXPECT_EQ(world->node->membership().CheckReady().has_value(), takes_tokens);
    refusing += takes_tokens ? 0 : 1;
  }
  EXPECT_GE(refusing, 1);
  ASSERT_TRUE(ArmFaultPoints(""));
  EXPECT_TRUE(AllCatchUp());
}

}  // namespace
}  // namespace quorate::cluster
