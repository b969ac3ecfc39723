// Wrong clocks remove nothing, and pruning reaches the groups that sleep.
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
#include "cluster/disk/data_directory.h"
#include "cluster/liveness/clock_watch.h"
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
  Result<PruneReport> Prune(std::chrono::days grace) {
    return nodes_[0]->node->Prune(*Open(*nodes_[0], "a"), {.grace = grace});
  }
  bool Advises(std::size_t index, const std::string& text) {
    const std::vector<std::string> advice = nodes_[index]->node->admin().DescribeCluster()->advice;
    return std::ranges::any_of(
        advice, [&](const std::string& one) { return one.find(text) != std::string::npos; });
  }
  // It wakes no group.
  int CountPacks() const {
    int packs = 0;
    for (const auto& node : nodes_) {
      const std::vector<RepositoryDescription> all = node->node->ListRepositories().value();
      for (const RepositoryDescription& repository : all) {
        const std::string root =
            DataDirectory::PartitionIn(node->options.data_directory, repository.partition);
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

TEST_F(ClusterClockTest, ASoleNodeRemovesNothingByAgeAfterAJumpOrALongStop) {
  Start(0);
  Abandon("a");

  nodes_[0]->clock.ahead = std::chrono::days(365);
  EXPECT_EQ(Prune(kGrace).value().objects, 0U);
  EXPECT_TRUE(Advises(0, "removes no objects or backups by age, because its clock has jumped"));
  EXPECT_TRUE(Eventually([&] { return nodes_[0]->metrics.Value("quorate_clock_doubted") == 1; }));
  nodes_[0]->clock.ahead = std::chrono::days(0);
  EXPECT_FALSE(Advises(0, "clock"));

  Restart(0, std::chrono::days(40));
  const PruneReport report = Prune(kGrace).value();
  EXPECT_EQ(report.objects, 0U);
  EXPECT_THAT(report.clock_doubt, testing::HasSubstr("it was stopped for"));
  EXPECT_EQ(Prune({}).value().objects, 3U) << "that needs no clock";
}

TEST_F(ClusterClockTest, ATornOrGarbledClockFileIsIgnoredAndReplaced) {
  const std::string path = Start(0).options.data_directory + "/clock";
  World& node = *nodes_[0];
  const auto doubts_with = [&](const std::string& text) {
    node.Close();
    EXPECT_TRUE(node.files.WriteFile(path, text));
    Start(node);
    return node.wall.Warning().has_value();
  };
  EXPECT_TRUE(doubts_with("17 0 0 0 0\n")) << "a whole file of 1970";
  for (const std::string& text :
       std::vector<std::string>{"", "17", "17 0 0 1 1", "17 0 x 0 0\n", "-17 0 0 0 0\n",
                                "99999999999999999999 0 0 0 0\n", std::string(30, '\0')}) {
    EXPECT_FALSE(doubts_with(text)) << text;
  }

  Restart(0, std::chrono::days(40));
  EXPECT_TRUE(Advises(0, "it was stopped for"));
}

TEST_F(ClusterClockTest, ANodeThatStartsWithAWrongClockSaysSo) {
  Replicate("a");
  Restart(0, std::chrono::days(20));
  EXPECT_TRUE(
      Eventually([&] { return Advises(1, "Node 1 removes no objects or backups by age"); }));
  EXPECT_FALSE(nodes_[0]->wall.Cutoff(kGrace));
  Restart(0, std::chrono::days(0));
  EXPECT_TRUE(Eventually([&] { return nodes_[0]->wall.Cutoff(kGrace).has_value(); }));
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

  for (const auto& node : nodes_) {
    node->Close();
    node->clock.ahead = kGrace + std::chrono::days(2);
  }
  for (const auto& node : nodes_) {
    Start(*node);
  }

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
