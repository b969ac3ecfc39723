// When the cluster version rises, and what keeps it from rising.
#include "cluster/meta/upgrade_finalizer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/cluster_admin.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

class UpgradeFinalizerTest : public ClusterTest {
 protected:
  static constexpr std::uint32_t kFormer = kOldestVersion;
  static constexpr std::uint32_t kNewest = peer::Versions().max;

  // The nodes behave like the previous release, and have the repository "tool".
  void StartFormerCluster() {
    configure_ = [](NodeOptions& options) { options.version = kFormer; };
    Replicate("tool");
  }
  World& StartFormerAlone() {
    configure_ = [](NodeOptions& options) { options.version = kFormer; };
    return Start(0);
  }

  static void Restart(World& node, std::uint32_t version) {
    node.Close();
    node.options.version = version;
    Start(node);
  }
  void UpgradeAll() {
    for (const auto& node : nodes_) {
      Restart(*node, kNewest);
    }
    for (const auto& node : nodes_) {
      ASSERT_TRUE(Eventually([&] { return FinalizeAt(*node).held_back_by.empty(); }));
      ASSERT_TRUE(
          Eventually([&] { return Announced(*node).starts_with(std::to_string(kNewest) + " "); }));
    }
  }
  void PassTo(std::chrono::microseconds time) {
    for (const auto& node : nodes_) {
      node->PassTo(time);
    }
  }

  static FinalizationDescription FinalizeAt(World& node) {
    return node.node->admin().DescribeCluster()->finalization.value();
  }
  static std::string Announced(World& node) {
    const std::string key = "cluster/version/" + std::to_string(node.node->id().value);
    return node.node->meta().LocalSnapshot()->FindKey(key)->value_or("");
  }
  // Restarts a single node with this release, and waits until it has recorded that.
  static void RestartAlone(World& node) {
    Restart(node, kNewest);
    const Term term = node.node->meta().LocalSnapshot()->position().term;
    const std::string word = " " + std::to_string(term.value) + " ";
    ASSERT_TRUE(Eventually([&] { return Announced(node).find(word) != std::string::npos; }));
  }
  static std::uint32_t StoredVersion(World& node) {
    return ReadClusterVersion(node.node->meta().LocalSnapshot().value()).value();
  }
  // Leaves all nodes stopped, with the stored version of an old cluster.
  void StopWithVersion(std::uint32_t version) {
    ASSERT_TRUE(Eventually([&] {
      return txn::RunTransaction(nodes_[0]->node->meta(), {},
                                 [&](txn::Transaction& transaction) {
                                   return transaction.StageKey("cluster/version", std::nullopt,
                                                               std::to_string(version));
                                 })
          .has_value();
    }));
    for (const auto& node : nodes_) {
      ASSERT_TRUE(Eventually([&] { return StoredVersion(*node) == version; }));
    }
    for (const auto& node : nodes_) {
      node->Close();
    }
  }
  static std::string VersionFile(World& node) {
    return node.files.ReadFile(node.options.data_directory + "/VERSION").value();
  }
  static bool FinalizeSays(World& node, const std::string& text) {
    const Result<FinalizeReport> done = node.node->admin().Finalize();
    return !done && done.error().code() == Code::kUnavailable &&
           done.error().message().contains(text);
  }
};

TEST_F(UpgradeFinalizerTest, ANewClusterBeginsAtTheNewestVersion) {
  EXPECT_EQ(Start(0).node->version().in_use(), kNewest);
  EXPECT_EQ(Start(1).node->version().in_use(), kNewest);
  EXPECT_EQ(VersionFile(*nodes_[0]), "quorate data 10\n");
  EXPECT_EQ(VersionFile(*nodes_[1]), "quorate data 10\n");
  EXPECT_FALSE(nodes_[1]->node->admin().DescribeCluster()->finalization);
}

TEST_F(UpgradeFinalizerTest, ASingleNodeCanGoBackUntilItIsFinalized) {
  World& node = StartFormerAlone();
  RestartAlone(node);
  EXPECT_EQ(node.node->version().in_use(), kFormer);
  EXPECT_EQ(VersionFile(node), "quorate data 9\n");
  EXPECT_EQ(FinalizeAt(node).to, kNewest);
  EXPECT_THAT(FinalizeAt(node).waiting,
              testing::Contains("a repository refuses its purged objects"));
  Restart(node, kFormer);
  Restart(node, kNewest);

  EXPECT_EQ(node.node->admin().Finalize()->before, kFormer);
  EXPECT_EQ(node.node->admin().Finalize()->before, kNewest);
  EXPECT_EQ(VersionFile(node), "quorate data 10\n");
  EXPECT_EQ(node.logger.Count("cluster version raised"), 2);
  node.Close();
  node.options.version = kFormer;
  EXPECT_THAT(node.Open().error().message(), testing::HasSubstr("install a newer one"));
}

TEST_F(UpgradeFinalizerTest, ASingleNodeWaitsAcrossRestartsAndAnewAfterGoingBack) {
  World& node = StartFormerAlone();
  RestartAlone(node);
  const auto days_left = [&node] {
    const std::chrono::microseconds time(FinalizeAt(node).time.value());
    return std::chrono::round<std::chrono::days>(time - node.clock.WallUnix()).count();
  };
  PassTo(std::chrono::days(2));
  RestartAlone(node);
  EXPECT_EQ(days_left(), 1);

  Restart(node, kFormer);
  PassTo(std::chrono::days(30));
  RestartAlone(node);
  EXPECT_EQ(days_left(), 3);

  node.clock.ahead = std::chrono::days(40);
  RestartAlone(node);
  EXPECT_EQ(days_left(), 3) << "a wrong clock";

  PassTo(std::chrono::days(34));
  EXPECT_TRUE(Eventually([&] { return node.node->version().in_use() == kNewest; }));
}

TEST_F(UpgradeFinalizerTest,
       AnOldSingleNodeRisesToTheOldestVersionAndCanGoBackToThePreviousRelease) {
  World& node = StartFormerAlone();
  StopWithVersion(1);
  RestartAlone(node);
  EXPECT_EQ(StoredVersion(node), kOldestVersion);
  EXPECT_EQ(FinalizeAt(node).to, kNewest);
  Restart(node, kFormer);
}

TEST_F(UpgradeFinalizerTest, AnOldClusterRisesToTheOldestVersionWithOneNodeDown) {
  StartFormerCluster();
  StopWithVersion(2);
  World& first = *nodes_[0];
  Restart(first, kNewest);
  EXPECT_EQ(first.node->version().in_use(), kOldestVersion);
  EXPECT_EQ(StoredVersion(first), 2U);
  EXPECT_FALSE(first.node->membership().CheckReady());

  Restart(*nodes_[1], kNewest);
  EXPECT_TRUE(Eventually([&] { return first.node->membership().CheckReady().has_value(); }));
  EXPECT_EQ(StoredVersion(first), kOldestVersion);
  EXPECT_TRUE(Eventually([&] { return Write(first, "tool", "k", "2").has_value(); }));

  Restart(*nodes_[2], kNewest);
  EXPECT_TRUE(Eventually([&] { return nodes_[2]->node->membership().CheckReady().has_value(); }));
  EXPECT_EQ(Read(*nodes_[2], "tool", "k"), "2");
  EXPECT_EQ(StoredVersion(*nodes_[2]), kOldestVersion);
}

TEST_F(UpgradeFinalizerTest, ANodeThatJoinsKeepsTheVersionOfItsCluster) {
  StartFormerAlone();
  configure_ = [](NodeOptions&) {};
  World& joined = Start(1);
  EXPECT_EQ(joined.node->version().in_use(), kFormer);
  EXPECT_EQ(VersionFile(joined), "quorate data 9\n");
  EXPECT_TRUE(Eventually([&] { return FinalizeSays(joined, "node 1 runs an earlier release"); }));
}

TEST_F(UpgradeFinalizerTest, ANodeThatIsDownOrWentBackHoldsTheRiseBack) {
  StartFormerCluster();
  UpgradeAll();
  World& first = *nodes_[0];
  nodes_[2]->Close();
  EXPECT_TRUE(FinalizeSays(first, "node 3 does not answer"));
  EXPECT_FALSE(FinalizeAt(first).time);
  ASSERT_TRUE(Eventually([&] { return txn::AwaitSnapshot(first.node->meta()).has_value(); }));
  PassTo(std::chrono::days(4));
  EXPECT_TRUE(Eventually([&] {
    const std::string held = "cannot rise to 7; node 3 does not answer";
    return first.logger.Count(held) + nodes_[1]->logger.Count(held) > 0;
  }));

  Restart(*nodes_[2], kFormer);
  EXPECT_TRUE(Eventually([&] { return FinalizeSays(first, "node 3 runs an earlier release"); }));
  ASSERT_TRUE(Eventually([&] { return Announced(*nodes_[2]).starts_with("6 "); }));

  UpgradeAll();
  EXPECT_GT(std::chrono::microseconds(FinalizeAt(*nodes_[2]).time.value()) - first.clock.WallUnix(),
            std::chrono::days(2));
  EXPECT_EQ(first.node->version().in_use(), kFormer);
  PassTo(std::chrono::days(8));
  for (const auto& node : nodes_) {
    EXPECT_TRUE(Eventually([&] { return node->node->version().in_use() == kNewest; }));
  }
}

TEST_F(UpgradeFinalizerTest, ARemovedNodeHoldsNothingBack) {
  StartFormerCluster();
  nodes_[2]->Close();
  Restart(*nodes_[0], kNewest);
  Restart(*nodes_[1], kNewest);
  ASSERT_TRUE(
      Eventually([&] { return nodes_[0]->node->admin().RemoveNode(NodeId{3}).has_value(); }));
  EXPECT_TRUE(Eventually([&] { return nodes_[0]->node->admin().Finalize().has_value(); }));
  EXPECT_TRUE(Eventually([&] { return nodes_[1]->node->version().in_use() == kNewest; }));
}

}  // namespace
}  // namespace quorate::cluster
