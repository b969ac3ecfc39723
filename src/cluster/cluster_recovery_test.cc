// Voters return from snapshots, and a learner does not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/recovery/recovery.h"
#include "cluster/testing/cluster_fixture.h"
#include "kv/rocksdb_store.h"

namespace quorate::cluster {
namespace {

class SnapshotTest : public ClusterTest {
 protected:
  std::string Data(std::size_t index) const { return nodes_[index]->options.data_directory; }

  void CloseAll() {
    for (const auto& node : nodes_) {
      node->Close();
    }
  }
  void TakeSnapshot(std::size_t index) {
    std::filesystem::copy(Data(index), Data(index) + ".old",
                          std::filesystem::copy_options::recursive);
  }
  void GoBack(std::size_t index) {
    std::filesystem::remove_all(Data(index));
    std::filesystem::rename(Data(index) + ".old", Data(index));
  }

  // Two nodes with "a", in which k is 1. The voter's snapshot is from then, and both run again.
  void BeginWithTwo() {
    ASSERT_TRUE(Start(0).Create("a"));
    ASSERT_TRUE(Write(*nodes_[0], "a", "k", "1"));
    ASSERT_EQ(Read(Start(1), "a", "k"), "1");
    CloseAll();
    TakeSnapshot(0);
    Start(0);
    Start(1);
  }

  void WithStore(std::size_t index, const std::function<void(kv::Store&, log::LogStore&)>& use) {
    World& world = *nodes_[index];
    const auto store = kv::RocksDbStore::Open(Data(index) + "/db", {}, world.logger).value();
    log::LogStore logs(*store, world.log.NewStrand(), {}, world.logger, world.metrics);
    use(*store, logs);
  }
  RecoveryPlan Plan(const std::vector<HistoryChoice>& choices = {}) {
    std::vector<NodeSummary> survivors;
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
      WithStore(index, [&](kv::Store& store, log::LogStore& logs) {
        survivors.push_back(Summarize(store, logs).value());
      });
    }
    return PlanRecovery(survivors, choices).value();
  }
  // The node with the catalog starts first.
  void RecoverAndStart(const RecoveryPlan& plan) {
    for (std::size_t index = 0; index < 2; ++index) {
      WithStore(index, [&](kv::Store& store, log::LogStore& logs) {
        ASSERT_TRUE(Recover(plan, std::string(16, 'n'), store, logs));
      });
    }
    const std::size_t first = plan.groups.front().from.value - 1;
    Start(first);
    Start(1 - first);
  }

  RecoveryReport ReportOf(std::size_t index) {
    Node& node = *nodes_[index]->node;
    return node.admin().DescribeRecovery().at(node.id()).value();
  }
  std::vector<std::string> UnchosenOf(std::size_t index) {
    std::vector<std::string> names;
    for (const RecoveryReport::SetAside& one : ReportOf(index).set_aside) {
      if (one.unchosen) {
        names.push_back(one.repository);
      }
    }
    return names;
  }
  std::size_t CountDifferences() {
    EXPECT_TRUE(Eventually([&] { return ReportOf(0).unchecked + ReportOf(1).unchecked == 0; }));
    return ReportOf(0).differences.size() + ReportOf(1).differences.size();
  }
  std::string ReportedFaults() {
    std::string all;
    const ClusterDescription cluster = nodes_[0]->node->admin().DescribeCluster().value();
    for (const NodeDescription& node : cluster.nodes) {
      for (const Condition& one : node.process.value_or(ProcessDescription()).conditions) {
        all += one.text + "\n";
      }
      all +=
          node.findings && !node.findings->kept.empty() ? "pushes that the repository lacks\n" : "";
    }
    return all;
  }
};

TEST_F(SnapshotTest, ARecoveryUsesTheNewerLearnerAndReportsAWrongResult) {
  BeginWithTwo();
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));
  ASSERT_EQ(Read(*nodes_[1], "a", "k"), "2");
  CloseAll();
  GoBack(0);

  RecoveryPlan plan = Plan();
  ASSERT_TRUE(plan.CheckDecided());
  ++plan.groups.front().newest.hash;  // Promises a catalog that no survivor has.
  RecoverAndStart(plan);

  EXPECT_EQ(Read(*nodes_[0], "a", "k"), "2");
  EXPECT_EQ(CountDifferences(), 1U);
  EXPECT_THAT(ReportedFaults(),
              testing::HasSubstr("differs from its plan: (catalog of repositories) lacks"));
  ASSERT_TRUE(nodes_[0]->node->admin().DiscardKept(plan.groups.front().from));
  EXPECT_EQ(CountDifferences(), 0U);
}

TEST_F(SnapshotTest, WhatARecoveryDoesNotChooseStaysUntilItIsDiscarded) {
  BeginWithTwo();
  const PartitionId reused = nodes_[0]->Create("lost").value()->partition();
  ASSERT_TRUE(Write(*nodes_[0], "lost", "k", "lost"));
  ASSERT_EQ(Read(*nodes_[1], "lost", "k"), "lost");
  CloseAll();
  GoBack(0);
  ASSERT_EQ(Start(0).Create("first").value()->partition(), reused);
  nodes_[0]->Close();  // The next start reserves ids that the learner's catalog has not.
  const PartitionId beyond = Start(0).Create("second").value()->partition();
  ASSERT_TRUE(Push(*nodes_[0], "second", "text"));
  CloseAll();
  const std::string unknown = std::to_string(beyond.value + 1);
  std::filesystem::create_directory(Data(0) + "/partitions/" + unknown);

  ASSERT_FALSE(Plan().CheckDecided());
  RecoverAndStart(Plan({{.node = NodeId{2}}}));
  EXPECT_EQ(Read(*nodes_[0], "lost", "k"), "lost");
  EXPECT_EQ(CountDifferences(), 0U);
  EXPECT_GT(nodes_[1]->Create("third").value()->partition(), beyond.Next());

  // Neither the deletion of the partition's present repository nor a start removes anything.
  ASSERT_TRUE(nodes_[1]->Delete("lost"));
  nodes_[0]->Close();
  Start(0);
  EXPECT_THAT(UnchosenOf(0),
              testing::UnorderedElementsAre("(catalog of repositories)", "first", "second",
                                            testing::StartsWith("(partition ")));
  const std::string folder = Data(0) + "/partitions/unchosen-" + std::to_string(beyond.value);
  EXPECT_THAT(ReportedFaults(), testing::HasSubstr("second in " + folder));
  EXPECT_THAT(ReportedFaults(),
              testing::Not(testing::HasSubstr("pushes that the repository lacks")));
  EXPECT_TRUE(Eventually([&] { return std::filesystem::exists(folder + "/HEAD"); }));
  EXPECT_TRUE(std::filesystem::exists(Data(0) + "/partitions/unchosen-" + unknown));

  EXPECT_EQ(nodes_[1]->node->admin().DiscardKept(NodeId{1}).value(), 4U);
  EXPECT_TRUE(Eventually([&] { return UnchosenOf(0).empty(); }));
  EXPECT_FALSE(std::filesystem::exists(folder));
}

TEST_F(SnapshotTest, AReturningReadReplicaStopsAndTheVotersGoOn) {
  const auto gave_up = std::make_shared<std::atomic<int>>(0);
  const auto stopped = std::make_shared<std::atomic<bool>>(false);
  configure_ = [gave_up, stopped](NodeOptions& options) {
    options.read_replica = options.peer_address == AddressOf(3);
    options.on_old_copy = [gave_up] { ++*gave_up; };
    options.on_fatal = [stopped](const Error&) { *stopped = true; };
  };
  Replicate("a");
  ASSERT_EQ(Read(Start(3), "a", "k"), "1");
  CloseAll();
  for (std::size_t index = 0; index < 4; ++index) {
    TakeSnapshot(index);
  }
  for (std::size_t index = 0; index < 4; ++index) {
    Start(index);
  }
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));
  ASSERT_EQ(Read(*nodes_[3], "a", "k"), "2");
  for (std::size_t index = 0; index < 3; ++index) {
    nodes_[index]->Close();
    GoBack(index);
  }

  for (std::size_t index = 0; index < 3; ++index) {
    Start(index);
  }
  ASSERT_TRUE(Eventually([&] { return stopped->load(); }));
  nodes_[3]->Close();
  const Status opened = Prepare(3).Open();

  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message(), testing::HasSubstr("`quorate cluster remove-node 4`"));
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "3"));
  EXPECT_EQ(*gave_up, 0);
}

}  // namespace
}  // namespace quorate::cluster
