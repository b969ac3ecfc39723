// When the cluster version rises, and what keeps it from rising.
#include "cluster/meta/upgrade_finalizer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "cluster/cluster_admin.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::cluster {
namespace {

class UpgradeFinalizerTest : public ClusterTest {
 protected:
  static constexpr std::uint32_t kFormer = kVersionOfRemovals;
  static constexpr std::uint32_t kNewest = peer::Versions().max;

  // Of the release before, with the repository "tool".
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
  static std::string VersionFile(World& node) {
    return node.files.ReadFile(node.options.data_directory + "/VERSION").value();
  }
  static bool FinalizeSays(World& node, const std::string& text) {
    const Result<FinalizeReport> done = node.node->admin().Finalize();
    return !done && done.error().code() == Code::kUnavailable &&
           done.error().message().find(text) != std::string::npos;
  }
};

TEST_F(UpgradeFinalizerTest, ANewClusterBeginsAtTheNewestVersion) {
  EXPECT_EQ(Start(0).node->version_in_use(), kNewest);
  EXPECT_EQ(Start(1).node->version_in_use(), kNewest);
  EXPECT_EQ(VersionFile(*nodes_[0]), "quorate data 10\n");
  EXPECT_EQ(VersionFile(*nodes_[1]), "quorate data 10\n");
  EXPECT_FALSE(nodes_[1]->node->admin().DescribeCluster()->finalization);
}

TEST_F(UpgradeFinalizerTest, ASingleNodeCanGoBackUntilItIsFinalized) {
  World& node = StartFormerAlone();
  RestartAlone(node);
  EXPECT_EQ(node.node->version_in_use(), 1U);
  EXPECT_EQ(VersionFile(node), "quorate data 3\n");
  EXPECT_EQ(FinalizeAt(node).to, kNewest);
  EXPECT_THAT(FinalizeAt(node).waiting, testing::Contains("webhooks have an owner"));
  Restart(node, kFormer);
  Restart(node, kNewest);

  EXPECT_EQ(node.node->admin().Finalize()->before, 1U);
  EXPECT_EQ(node.node->admin().Finalize()->before, kNewest);
  EXPECT_EQ(VersionFile(node), "quorate data 10\n");
  EXPECT_EQ(node.logger.Count("cluster version raised"), 1);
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
  EXPECT_TRUE(Eventually([&] { return node.node->version_in_use() == kNewest; }));
}

TEST_F(UpgradeFinalizerTest, WhatTheFormerReleaseCanDoRaisesOnlyItsVersion) {
  World& node = StartFormerAlone();
  RestartAlone(node);
  ASSERT_TRUE(node.node->RequireVersion(kVersionOfRemovals));
  EXPECT_EQ(node.node->version_in_use(), kVersionOfRemovals);
  EXPECT_EQ(VersionFile(node), "quorate data 5\n");
  Restart(node, kFormer);
}

TEST_F(UpgradeFinalizerTest, ANodeThatJoinsKeepsTheVersionOfItsCluster) {
  StartFormerAlone();
  configure_ = [](NodeOptions&) {};
  World& joined = Start(1);
  EXPECT_EQ(joined.node->version_in_use(), 1U);
  EXPECT_EQ(VersionFile(joined), "quorate data 3\n");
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
  ASSERT_TRUE(Eventually([&] { return Announced(*nodes_[2]) == "2"; }));

  UpgradeAll();
  EXPECT_GT(std::chrono::microseconds(FinalizeAt(*nodes_[2]).time.value()) - first.clock.WallUnix(),
            std::chrono::days(2));
  EXPECT_EQ(first.node->version_in_use(), 1U);
  PassTo(std::chrono::days(8));
  for (const auto& node : nodes_) {
    EXPECT_TRUE(Eventually([&] { return node->node->version_in_use() == kNewest; }));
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
  EXPECT_TRUE(Eventually([&] { return nodes_[1]->node->version_in_use() == kNewest; }));
}

TEST_F(UpgradeFinalizerTest, PushOptionsAreStoredOnceFromVersion3) {
  World& node = StartFormerAlone();
  node.options.transactions.entry_bytes_max = 10'000;
  RestartAlone(node);
  const std::shared_ptr<Repository> repository = node.Create("tool").value();
  const auto push = [&repository] {
    txn::TransactionOptions options;
    options.push_options = {std::string(4000, 'o')};
    txn::Transaction transaction = repository->transactions().Begin(std::move(options)).value();
    for (const char* key : {"a", "b", "c"}) {
      EXPECT_TRUE(transaction.StageKey(key, std::nullopt, "1"));
    }
    return txn::AwaitCommit(repository->transactions(), std::move(transaction));
  };
  EXPECT_THAT(push().error().message(), testing::HasSubstr("cluster finalize"));
  ASSERT_TRUE(node.node->admin().Finalize());
  EXPECT_TRUE(push());
}

}  // namespace
}  // namespace quorate::cluster
