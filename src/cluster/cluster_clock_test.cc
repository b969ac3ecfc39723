// The running time ignores wrong clocks and stops, and pruning reaches the groups that sleep.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "cluster/clock/clock_watch.h"
#include "cluster/disk/data_directory.h"
#include "cluster/meta/running_time.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::cluster {
namespace {

class ClusterClockTest : public ClusterTest {
 protected:
  static constexpr std::chrono::days kGrace{10};
  static constexpr std::uint64_t kEmptyPackBytes = 32;

  // A branch comes and goes.
  git::SmallPush Abandon(const std::string& name) {
    EXPECT_TRUE(nodes_[0]->Create(name));
    EXPECT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], name) == nodes_.size(); }));
    const std::shared_ptr<Repository> repository = Open(*nodes_[0], name);
    git::SmallPush push = Push(*nodes_[0], name, name).value();
    for (const std::optional<txn::RefValue>& value :
         {std::optional(txn::RefValue{.id = push.commit, .peeled = {}, .symref = ""}),
          std::optional<txn::RefValue>()}) {
      EXPECT_TRUE(txn::AwaitSnapshot(repository->transactions()));
      txn::Transaction transaction = repository->transactions().Begin({}).value();
      EXPECT_TRUE(transaction.StageRef({.repository = repository->id(),
                                        .name = "refs/heads/topic",
                                        .expected = {},
                                        .value = value}));
      EXPECT_TRUE(txn::AwaitCommit(repository->transactions(), std::move(transaction)));
    }
    return push;
  }
  void Restart(std::size_t index, std::chrono::days ahead) {
    nodes_[index]->Close();
    nodes_[index]->clock.ahead = ahead;
    Start(*nodes_[index]);
  }
  World& FindCatalogLeader() {
    World* leader = nullptr;
    EXPECT_TRUE(Eventually([&] {
      for (const auto& node : nodes_) {
        leader = node->node != nullptr && node->node->meta().status().leading ? node.get() : leader;
      }
      return leader != nullptr;
    }));
    leader->CountRunningTime();
    return *leader;
  }
  static std::chrono::hours HoursRun(World& node) {
    EXPECT_TRUE(Eventually([&] { return txn::AwaitSnapshot(node.node->meta()).has_value(); }));
    return std::chrono::floor<std::chrono::hours>(
        node.node->metadata().running_time.Passed().value());
  }
  bool HasCondition(std::size_t index, const std::string& text) {
    const ClusterDescription cluster = nodes_[index]->node->admin().DescribeCluster().value();
    const auto has_text = [&](const Condition& one) { return one.text.contains(text); };
    return std::ranges::any_of(cluster.nodes, [&](const NodeDescription& node) {
      return std::ranges::any_of(node.problems, has_text) ||
             (node.process && std::ranges::any_of(node.process->conditions, has_text));
    });
  }
  // Then all nodes restart.
  void RunFor(std::chrono::days time) {
    FindCatalogLeader();
    for (const auto& node : nodes_) {
      node->PassTo(node->clock.passed.load() + time);
    }
    for (const auto& node : nodes_) {
      EXPECT_EQ(HoursRun(*node), node->clock.passed.load());
    }
    for (const auto& node : nodes_) {
      node->Close();
    }
    for (const auto& node : nodes_) {
      Start(*node);
    }
  }
  // These two wake no group.
  int CountStamped() const {
    int stamped = 0;
    for (const auto& node : nodes_) {
      for (const char* name : {"a", "b", "c"}) {
        const Result<StoredRepository> stored = node->node->repositories().ReadStored(name);
        stamped += stored && stored->snapshot.FindKey("prune/last").value() ? 1 : 0;
      }
    }
    return stamped;
  }
  int CountPacks() const {
    int packs = 0;
    for (const auto& node : nodes_) {
      const std::vector<RepositoryDescription> all = node->node->repositories().List().value();
      for (const RepositoryDescription& repository : all) {
        const std::string root = DataDirectory::PartitionIn(node->options.data_directory,
                                                            FirstStorageId(repository.partition));
        const Result<std::vector<std::string>> files = node->files.List(root + "/objects/pack");
        for (const std::string& file : files ? *files : std::vector<std::string>()) {
          const Result<std::uint64_t> size =
              node->files.FileSize(fmt::format("{}/objects/pack/{}", root, file));
          packs += file.ends_with(".pack") && size && *size > kEmptyPackBytes ? 1 : 0;
        }
      }
    }
    return packs;
  }
};

TEST_F(ClusterClockTest, ANodeThatIsBehindDatesChangesLikeTheOthers) {
  Replicate("a");
  Restart(0, std::chrono::days(-20));
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->wall.FindError().count() != 0; }));
  // Ids and entries use the same clock. A UUID of version 7 begins with its milliseconds.
  const std::chrono::milliseconds dated(
      ReadBigEndian64(nodes_[0]->node->meta().NewTransactionId().bytes) >> 16);

  EXPECT_GT(dated, nodes_[1]->wall.Now() - std::chrono::days(1));
}

TEST_F(ClusterClockTest, ASingleNodeWarnsOfAStartFarFromItsLastReading) {
  World& node = Start(0);
  const auto has_stored = [&](const std::string& before) {
    const Result<std::string> text = node.files.ReadFile(node.options.data_directory + "/clock");
    return text && !text->empty() && *text != before;
  };
  std::string stored;
  for (const int days : {5, 365, 0}) {
    ASSERT_TRUE(Eventually([&] { return has_stored(stored); }));
    stored = node.files.ReadFile(node.options.data_directory + "/clock").value();
    Restart(0, std::chrono::days(days));
  }
  ASSERT_TRUE(Eventually([&] { return has_stored(stored); }));
  EXPECT_EQ(node.logger.Count("clock in doubt"), 2);
}

TEST(ClockWatchTest, NeitherHalfOfTheNodesIsRightAgainstTheOther) {
  const std::chrono::microseconds none(0);
  const std::chrono::microseconds far = std::chrono::days(20);
  EXPECT_EQ(JudgeClock({}), std::nullopt);
  EXPECT_EQ(JudgeClock({none, far}), none);
  EXPECT_EQ(JudgeClock({far, far}), far);
  EXPECT_EQ(JudgeClock({far}), far);
  EXPECT_EQ(JudgeClock({none, -far, -far}), -far);
  EXPECT_EQ(JudgeClock({std::chrono::seconds(5)}), none);
}

TEST_F(ClusterClockTest, TheRunningTimeTicksByItselfAndAtAStop) {
  World& node = Start(0);
  node.CountRunningTime();
  node.clock.passed = std::chrono::minutes(150);
  ASSERT_TRUE(Eventually([&] { return HoursRun(node).count() == 2; }));

  node.clock.passed = std::chrono::minutes(190);
  node.CountRunningTime();
  EXPECT_EQ(HoursRun(node).count(), 2) << "no tick is due";
  node.Close();
  node.clock.ahead = node.clock.passed = std::chrono::days(365);
  Start(node);
  node.CountRunningTime();
  EXPECT_EQ(HoursRun(node).count(), 3);
}

TEST_F(ClusterClockTest, TheNextLeaderContinuesTheRunningTime) {
  Replicate("a");
  World& first = FindCatalogLeader();
  for (const auto& node : nodes_) {
    node->PassTo(std::chrono::hours(5));
  }
  first.Close();
  World& second = FindCatalogLeader();
  EXPECT_EQ(HoursRun(second).count(), 5);

  for (const auto& node : nodes_) {
    node->PassTo(std::chrono::hours(7));
  }
  EXPECT_EQ(HoursRun(second).count(), 7);
}

TEST_F(ClusterClockTest, NoStampIsBehindTheLeader) {
  Replicate("a");
  World& leader = FindCatalogLeader();
  leader.PassTo(std::chrono::hours(5));
  leader.clock.passed = std::chrono::hours(5) + std::chrono::minutes(59);
  for (const auto& node : nodes_) {
    EXPECT_GE(node->node->metadata().running_time.Stamp().value(), leader.clock.passed.load());
  }
}

TEST_F(ClusterClockTest, ANodeThatStartsWithAWrongClockSaysSo) {
  Replicate("a");
  Restart(0, std::chrono::days(20));
  EXPECT_TRUE(
      Eventually([&] { return HasCondition(1, "its clock is 20 days ahead of other nodes"); }));
  Restart(0, std::chrono::days(0));
  EXPECT_TRUE(Eventually([&] { return !HasCondition(1, "clock"); }));
}

TEST_F(ClusterClockTest, SleepingGroupsArePrunedAndRepackedOnAllNodes) {
  Resume("choose_repack");
  Resume("find_prunable");
  idle_close_after_ = std::chrono::seconds(1);
  for (std::size_t index = 0; index < 3; ++index) {
    Start(index);
  }
  for (const char* name : {"a", "b", "c"}) {
    Abandon(name);
  }
  ASSERT_TRUE(Eventually([&] { return CountPacks() == 9; }));

  // A start brings the hourly round. The first one stamps the changes.
  RunFor(std::chrono::days(1));
  ASSERT_TRUE(Eventually([&] { return CountStamped() == 9; }));
  RunFor(kGrace + std::chrono::days(2));

  EXPECT_TRUE(Eventually([&] { return CountPacks() == 0; })) << CountPacks();
  for (const auto& node : nodes_) {
    EXPECT_TRUE(Eventually([&] {
      return node->metrics.Value("quorate_partitions_open") == 0 &&
             node->metrics.Value("quorate_job_overdue_seconds", {{"kind", "prune"}}) == 0 &&
             node->metrics.Value("quorate_job_overdue_seconds", {{"kind", "repack"}}) == 0;
    }));
  }
}

}  // namespace
}  // namespace quorate::cluster
