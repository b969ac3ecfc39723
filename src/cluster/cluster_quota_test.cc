// Quotas while several nodes write at once.
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "cluster/housekeeping/quotas.h"
#include "cluster/testing/cluster_fixture.h"
#include "env/wait.h"
#include "txn/blocking.h"
#include "txn/usage.h"

namespace quorate::cluster {
namespace {

class ClusterQuotaTest : public ClusterTest {
 protected:
  void SetQuota(const std::string& scope, const access::Quota& quota) {
    ASSERT_TRUE(nodes_[0]->node->metadata().ChangeAccess("test").SetQuota(scope, quota));
    for (const auto& node : nodes_) {
      ASSERT_TRUE(txn::AwaitSnapshot(node->node->meta()));
    }
  }
  static std::optional<std::uint64_t> Counter(World& node, const std::string& name) {
    return txn::ReadUsage(txn::AwaitSnapshot(Open(node, name)->transactions()).value()).value();
  }
  // Runs `write` twelve times at once, spread over the nodes. Returns how often no quota refused it.
  int Race(const auto& write) {
    std::atomic<int> accepted = 0;
    std::vector<std::jthread> writers(12);
    for (std::size_t i = 0; i < writers.size(); ++i) {
      writers[i] = std::jthread([&, i] {
        const auto done = write(*nodes_[i % nodes_.size()], std::to_string(i));
        EXPECT_TRUE(done || txn::IsQuotaRefusal(done.error())) << done.error().ToString();
        accepted += done ? 1 : 0;
      });
    }
    writers.clear();
    return accepted;
  }

  const std::uint64_t pack_bytes_ = git::MakeSmallPush(git::ObjectFormat::kSha1, "x").pack.size();
};

TEST_F(ClusterQuotaTest, ConcurrentPushesAndCreationsFillAQuotaExactly) {
  Replicate("team/a");
  SetQuota("team/", {.each_bytes = 5 * pack_bytes_, .repositories = 8});

  EXPECT_EQ(Race([](World& node, const std::string&) { return Push(node, "team/a", "x"); }), 5);
  for (const auto& node : nodes_) {
    EXPECT_EQ(Counter(*node, "team/a"), 5 * pack_bytes_);
  }
  EXPECT_TRUE(Write(*nodes_[1], "team/a", "k", "2"));

  EXPECT_EQ(Race([](World& node, const std::string& i) { return node.Create("team/" + i); }), 7);
  EXPECT_TRUE(nodes_[1]->Create("teamwork"));
}

TEST_F(ClusterQuotaTest, TheCounterBeginsWithEarlierPushesAndOutlastsTheQuota) {
  World& node = Start(0);
  ASSERT_TRUE(node.Create("a"));
  ASSERT_TRUE(Push(node, "a", "earlier"));
  EXPECT_EQ(Counter(node, "a"), std::nullopt);

  SetQuota("*", {.each_bytes = pack_bytes_});
  EXPECT_FALSE(Push(node, "a", "x"));
  SetQuota("*", {.each_bytes = 1 << 20});
  const std::uint64_t earlier = node.node->quotas().Survey()["*"].bytes;
  ASSERT_TRUE(Push(node, "a", "x"));
  EXPECT_EQ(Counter(node, "a"), earlier + pack_bytes_);

  ASSERT_TRUE(node.node->metadata().ChangeAccess("test").RemoveQuota("*"));
  ASSERT_TRUE(Push(node, "a", "x"));
  EXPECT_EQ(Counter(node, "a"), earlier + 2 * pack_bytes_);
}

TEST_F(ClusterQuotaTest, ATotalIncludesClosedRepositoriesWithoutOpeningThem) {
  ASSERT_TRUE(Start(0).Create("team/old"));
  ASSERT_TRUE(Push(*nodes_[0], "team/old", "x"));
  ASSERT_EQ(Counter(*nodes_[0], "team/old"), std::nullopt);
  Stop(0);
  World& node = Start(0);
  const PartitionId partition = node.Create("team/new").value()->partition();
  SetQuota("team/", {.total_bytes = pack_bytes_});

  EXPECT_TRUE(
      Eventually([&] { return node.node->quotas().LimitsOf(partition).at(0).used_elsewhere > 0; }));
  EXPECT_FALSE(Push(node, "team/new", "x"));
  EXPECT_EQ(node.node->repositories().FindOpen("team/old"), nullptr);
}

TEST_F(ClusterQuotaTest, TheSumsOfClosedRepositoriesFollowTheScopes) {
  World& first = Start(0);
  for (const std::string name : {"team/a", "team/b", "other"}) {
    ASSERT_TRUE(first.Create(name));
    ASSERT_TRUE(Push(first, name, "x"));
  }
  Stop(0);
  Node& node = *Start(0).node;

  SetQuota("team/a", {.total_bytes = 1 << 20});
  const std::uint64_t bytes = node.quotas().Survey()["team/a"].bytes;
  EXPECT_GT(bytes, 0U);
  SetQuota("team/", {.total_bytes = 1 << 20});
  EXPECT_EQ(node.quotas().Survey()["team/"].bytes, 2 * bytes);
  ASSERT_TRUE(node.metadata().ChangeAccess("test").RemoveQuota("team/"));
  ASSERT_TRUE(txn::AwaitSnapshot(node.meta()));
  EXPECT_FALSE(node.quotas().Survey().contains("team/"));
  SetQuota("*", {.total_bytes = 1 << 20});
  EXPECT_EQ(node.quotas().Survey()["*"].bytes, 3 * bytes);
}

TEST_F(ClusterQuotaTest, ATotalIncludesAFencedReplicaWithoutACounter) {
  World& node = Start(0);
  const std::shared_ptr<Repository> repository = node.Create("team/a").value();
  ASSERT_TRUE(Push(node, "team/a", "x"));
  env::AwaitDone(
      [&](env::Task done) { repository->transactions().GiveUp("damaged", std::move(done)); });

  SetQuota("team/", {.total_bytes = 1 << 20});

  EXPECT_EQ(node.node->quotas().Survey()["team/"].unknown, 0U);
}

TEST_F(ClusterQuotaTest, ATotalIncludesThePushesOfAReplicaThatIsClosing) {
  Prepare(0).options.open_partitions_max = 1;
  World& node = Start(*nodes_[0]);
  SetQuota("team/", {.total_bytes = 1 << 20});
  ASSERT_TRUE(node.Create("team/a"));
  // Whether the survey comes before the replica has stopped depends on the schedule.
  for (std::uint64_t pushes = 1; pushes <= 10; ++pushes) {
    ASSERT_NE(Open(node, "team/a"), nullptr);
    node.node->quotas().Survey();
    ASSERT_TRUE(Push(node, "team/a", "x"));
    ASSERT_EQ(Counter(node, "team/a"), pushes * pack_bytes_);  // The push is applied.

    auto evicting = node.CreateLater("other" + std::to_string(pushes));

    EXPECT_EQ(node.node->quotas().Survey()["team/"].bytes, pushes * pack_bytes_);
    EXPECT_TRUE(evicting.get());
  }
}

TEST_F(ClusterQuotaTest, ARenameMovesTheQuotaOfTheNameAndKeepsTheLowerLimits) {
  World& node = Start(0);
  const PartitionId partition = node.Create("a").value()->partition();
  SetQuota("a", {.total_bytes = 10, .each_bytes = 40});
  SetQuota("b", {.each_bytes = 20});
  SetQuota("*", {.repositories = 1});
  SetQuota("full/", {.repositories = 0});

  ASSERT_TRUE(Eventually([&] { return node.Rename(partition, "b").has_value(); }));
  const auto quotas = node.node->access().Quotas();
  EXPECT_FALSE(quotas.contains("a"));
  EXPECT_EQ(quotas.at("b").total_bytes, 10U);
  EXPECT_EQ(quotas.at("b").each_bytes, 20U);
  EXPECT_TRUE(txn::IsQuotaRefusal(node.Rename(partition, "full/b").error()));
}

}  // namespace
}  // namespace quorate::cluster
