// The summary of the status, its pages and the sums of quotas, compared with readings of all repositories.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/seeds.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/replica_ids.h"
#include "cluster/housekeeping/quotas.h"
#include "cluster/meta/catalog.h"
#include "cluster/rpc/calls.h"
#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

// By all that a verdict depends on: the first such partition, and their number.
using PartitionVerdicts = std::map<std::string, std::pair<std::string, std::size_t>>;

PartitionVerdicts VerdictsOf(const std::vector<PartitionDescription>& partitions) {
  PartitionVerdicts verdicts;
  for (const PartitionDescription& one : partitions) {
    std::string key = fmt::format("led {} fenced {} available {} majority {} missing {} moves {}",
                                  one.leader != NodeId{}, one.fenced, one.available, one.majority,
                                  one.replicas_missing, one.move.has_value());
    for (const NodeId voter : one.voters) {
      key += fmt::format(" voter {}", voter.value);
    }
    for (const NodeId learner : one.learners) {
      key += fmt::format(" learner {}", learner.value);
    }
    const std::string name = fmt::format("{} {}", one.id.value,
                                         one.repositories.empty() ? "" : one.repositories.front());
    verdicts.try_emplace(key, name, 0).first->second.second += one.count;
  }
  return verdicts;
}

// DescribePartitions() leaves out what depends on other nodes.
PartitionVerdicts LocalVerdictsOf(std::vector<PartitionDescription> partitions) {
  for (PartitionDescription& one : partitions) {
    one.available = true;
    one.majority = one.replicas_missing = 0;
    one.move.reset();
  }
  return VerdictsOf(partitions);
}

class ClusterSummaryTest : public ClusterTest {
 public:
  static constexpr std::size_t kNodeCount = 5;

  ClusterSummaryTest() {
    idle_close_after_ = std::chrono::milliseconds(500);
    configure_ = [this](NodeOptions& options) {
      options.links = [this](peer::Identity& self,
                             peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
        handlers.on_call = [this, node = self.peer_address, next = handlers.on_call](
                               const auto& from, std::string_view method,
                               const std::string& request, auto respond) {
          next(from, Observe(node, method, request), request, std::move(respond));
        };
        handlers.on_message = [this, node = self.peer_address, next = handlers.on_message](
                                  NodeId from, std::string message) {
          if (node != AddressOf(deaf_)) {
            next(from, std::move(message));
          }
        };
        return network_.NewLinks(self, std::move(handlers));
      };
    };
  }
  ~ClusterSummaryTest() override {
    for (const auto& node : nodes_) {
      node->Close();
    }
  }

 protected:
  std::string_view Observe(const std::string& node, std::string_view method,
                           const std::string& request) {
    if (method == internal::kDescribeGroups) {
      groups_asked_ += DecodeFields<internal::DescribeRequest>(request)
                           .value_or(internal::DescribeRequest())
                           .size();
    }
    const bool is_refused = method == internal::kListIrregularGroups && refuses_census_;
    return is_refused && node != AddressOf(0) ? "unknown/1" : method;
  }

  void StartWith(std::size_t repositories) {
    for (std::size_t i = 0; i < kNodeCount; ++i) {
      Start(i);
    }
    ASSERT_TRUE(Eventually([this] { return VotersOfLast(*nodes_[0]).size() == kNodeCount; }));
    for (std::size_t i = 0; i < repositories; ++i) {
      ASSERT_TRUE(nodes_[i % kNodeCount]->Create(fmt::format("r/{}", i)));
    }
    AwaitSleep();
  }
  void AwaitSleep() {
    const auto sleeps = [](const auto& one) {
      return one->metrics.Value("quorate_partitions_open") == 0;
    };
    ASSERT_TRUE(Eventually([&] { return std::ranges::all_of(nodes_, sleeps); }));
  }

  static auto ReadAll(Node& node) {
    const ClusterDescription cluster = node.admin().DescribeCluster().value();
    std::vector<PartitionDescription> here = node.admin().DescribePartitions().value();
    std::erase_if(here, [](const PartitionDescription& one) { return one.voters.empty(); });
    return std::tuple(VerdictsOf(cluster.partitions), LocalVerdictsOf(here));
  }

  // The cluster keeps working, so only a summary between two equal readings has an expected value.
  static void Compare(Node& node) {
    EXPECT_TRUE(Eventually([&node] {
      const auto before = ReadAll(node);
      const auto shortest = VerdictsOf(node.admin().SummarizeCluster(0)->partitions);
      const auto summary =
          std::tuple(shortest, LocalVerdictsOf(node.admin().SummarizeLocally().partitions));
      if (before != ReadAll(node)) {
        return false;
      }
      EXPECT_EQ(summary, before) << "on node " << node.id().value;
      return true;
    }));
  }
  void CompareEverywhere() {
    for (const auto& one : nodes_) {
      if (one->node != nullptr) {
        Compare(*one->node);
      }
    }
  }

  void CutOff(std::size_t index) {
    for (std::size_t other = 0; other < kNodeCount; ++other) {
      if (other != index) {
        network_.Cut(AddressOf(index), AddressOf(other));
      }
    }
  }

  // The cluster may refuse any of these.
  void ChangeSomething(std::mt19937_64& random, const std::string& name) {
    const std::size_t index = random() % kNodeCount;
    World& world = *nodes_[index];
    if (world.node == nullptr) {
      Start(world);
      return;
    }
    const auto all = world.node->repositories().List().value();
    const RepositoryDescription& one = all[random() % all.size()];
    const NodeId other{1 + random() % kNodeCount};
    switch (random() % 8) {
      case 0:
        static_cast<void>(world.Create(name));
        break;
      case 1:
        static_cast<void>(world.Delete(one.name));
        break;
      case 2:
        static_cast<void>(world.Rename(one.partition, name));
        break;
      case 3:
        static_cast<void>(world.node->admin().DrainNode(other));
        break;
      case 4:
        CutOff(index);
        break;
      case 5:
        network_.Heal();
        break;
      case 6:
        world.Close();
        static_cast<void>(world.DeleteReplica(one.partition));
        break;
      default:
        world.Close();
        ASSERT_TRUE(world.DamageNewestEntry(one.partition));
        static_cast<void>(Start(world).Find(one.name));
    }
  }

  std::atomic<bool> refuses_census_{false};
  std::atomic<std::size_t> deaf_{
      kNodeCount};  // The index of a node that answers calls, but gets no entries.
  std::atomic<std::size_t> groups_asked_{0};
};

TEST_F(ClusterSummaryTest, TheSummaryHasTheVerdictsOfTheWholeDescription) {
  std::mt19937_64 random(ChooseSeeds(1, 1).first);
  StartWith(20);
  for (int step = 0; step < 10 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    ChangeSomething(random, fmt::format("new/{}", step));
    refuses_census_ = random() % 4 == 0;
    std::this_thread::sleep_for(std::chrono::milliseconds(random() % 3000));
    CompareEverywhere();
  }
}

TEST_F(ClusterSummaryTest, SleepingGroupsAreCountedWithoutAskingForThemWhileNodesFail) {
  StartWith(30);
  for (std::size_t running = kNodeCount; running > 0; --running) {
    groups_asked_ = 0;
    // The catalog, and the ten ways to choose three of five nodes.
    EXPECT_LE(nodes_[0]->node->admin().SummarizeCluster(0)->partitions.size(), 11U);
    EXPECT_EQ(groups_asked_, 0U);
    CompareEverywhere();
    nodes_[running - 1]->Close();
  }
}

TEST_F(ClusterSummaryTest, ASleepingGroupThatHasLostAllReplicasIsNotCountedAsHealthy) {
  StartWith(10);
  const PartitionId lost = nodes_[0]->node->repositories().List()->back().partition;
  for (const auto& one : nodes_) {
    one->Close();
    static_cast<void>(one->DeleteReplica(lost));  // Two nodes have none.
    Start(*one);
  }
  CompareEverywhere();
  for (const auto& one : nodes_) {
    const ClusterDescription summary = one->node->admin().SummarizeCluster(0).value();
    EXPECT_EQ(std::ranges::count(summary.partitions, false, &PartitionDescription::available), 1);
  }
}

TEST_F(ClusterSummaryTest, ASleepingReplicaThatCannotBeReadIsNotCountedAsHealthy) {
  StartWith(1);
  const PartitionId partition = nodes_[0]->node->repositories().List()->front().partition;
  nodes_[0]->Close();
  ASSERT_TRUE(nodes_[0]->DamageAppliedPosition(partition));
  Start(*nodes_[0]);

  EXPECT_TRUE(nodes_[0]->node->admin().SummarizeCluster(0)->partitions.back().fenced);
}

TEST_F(ClusterSummaryTest, ANodeWithoutAReplicaListsARepositoryThatIsNotMarkedAsReadyYet) {
  StartWith(0);
  Node& outsider = *nodes_[4]->node;
  CatalogRecord record{.partition = PartitionId{1000}, .default_branch = "refs/heads/main"};
  record.first_members = {FirstReplicaId(NodeId{1}), FirstReplicaId(NodeId{2}),
                          FirstReplicaId(NodeId{3})};
  ASSERT_TRUE(txn::RunTransaction(outsider.meta(), {}, [&record](txn::Transaction& transaction) {
    return transaction.StageKey(std::string(kRepositoryKeyPrefix) + "new", std::nullopt,
                                record.Encode());
  }));
  ASSERT_TRUE(txn::AwaitSnapshot(outsider.meta()));

  EXPECT_EQ(outsider.repositories().List().value().size(), 1U);
  EXPECT_TRUE(outsider.admin().DescribeCluster()->partitions.back().available);
}

TEST_F(ClusterSummaryTest, ANodeWithAnOldCatalogShowsTheNewMembersOfASleepingGroup) {
  Resume("balance");
  StartWith(1);
  const PartitionId partition = nodes_[0]->node->repositories().List()->front().partition;
  const std::vector<NodeId> before = VotersOfLast(*nodes_[0]);
  std::vector<NodeId> free = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}};
  std::erase_if(free, [&before](NodeId node) { return std::ranges::count(before, node) > 0; });
  deaf_ = free.back().value - 1;
  ASSERT_TRUE(nodes_[0]->node->admin().MoveReplica(partition, before.back(), free.front()));
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[before.back().value - 1], "r/0") == 0; }));
  AwaitSleep();
  EXPECT_NE(VotersOfLast(*nodes_[0]), before);
  EXPECT_EQ(nodes_[deaf_]->node->admin().SummarizeCluster(0)->partitions.back().voters,
            VotersOfLast(*nodes_[0]));
  deaf_ = kNodeCount;
}

TEST_F(ClusterSummaryTest, PagesAreCompleteAlsoIfNodesListNoIrregularGroups) {
  StartWith(10);
  Node& node = *nodes_[0]->node;
  const PartitionVerdicts all = VerdictsOf(node.admin().DescribeCluster()->partitions);
  for (const bool refuses : {false, true}) {
    refuses_census_ = refuses;
    std::vector<PartitionDescription> paged;
    for (std::optional<PartitionId> next = PartitionId{}; next;) {
      const PartitionPage page = node.admin().DescribePartitionsAfter(*next, 3).value();
      paged.insert(paged.end(), page.partitions.begin(), page.partitions.end());
      next = page.next;
    }
    EXPECT_EQ(VerdictsOf(paged), all);
    EXPECT_EQ(VerdictsOf(node.admin().SummarizeCluster(0)->partitions), all);
  }
}

TEST_F(ClusterSummaryTest, TheSumsOfQuotasFollowEveryChange) {
  StartWith(0);
  const std::uint64_t pack = git::MakeSmallPush(git::ObjectFormat::kSha1, "x").pack.size();
  const auto expect = [&](const std::string& scope, std::uint64_t repositories, std::uint64_t packs,
                          const std::string& largest) {
    AwaitSleep();
    for (const auto& one : nodes_) {
      ASSERT_TRUE(txn::AwaitSnapshot(one->node->meta()));
    }
    for (const auto& one : nodes_) {
      const Quotas::ScopeUsage usage = one->node->quotas().Survey()[scope];
      EXPECT_EQ(std::tuple(usage.repositories, usage.bytes, usage.largest),
                std::tuple(repositories, packs * pack, largest));
    }
  };
  ASSERT_TRUE(
      nodes_[0]->node->metadata().ChangeAccess("test").SetQuota("a/", {.total_bytes = 1 << 20}));
  expect("a/", 0, 0, "");
  ASSERT_TRUE(nodes_[0]->Create("a/1") && Push(*nodes_[0], "a/1", "x"));
  const PartitionId second = nodes_[4]->Create("a/2").value()->partition();
  ASSERT_TRUE(Push(*nodes_[4], "a/2", "x"));
  expect("a/", 2, 2, "a/1");
  nodes_[4]->Close();
  Start(*nodes_[4]);
  ASSERT_TRUE(Read(*nodes_[4], "a/2", "k") == "nothing" && Push(*nodes_[4], "a/2", "x"));
  expect("a/", 2, 3, "a/2");
  ASSERT_TRUE(nodes_[0]->Rename(second, "b/2"));
  expect("a/", 1, 1, "a/1");
  ASSERT_TRUE(
      nodes_[0]->node->metadata().ChangeAccess("test").SetQuota("b/", {.total_bytes = 1 << 20}));
  expect("b/", 1, 2, "b/2");
  ASSERT_TRUE(nodes_[0]->Delete("a/1"));
  expect("a/", 0, 0, "");
  ASSERT_TRUE(nodes_[0]->node->metadata().ChangeAccess("test").RemoveQuota("b/"));
  expect("b/", 0, 0, "");
}

}  // namespace
}  // namespace quorate::cluster
