#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "cluster/rpc/calls.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/testing/cluster_fixture.h"
#include "cluster/testing/rot.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

class ClusterDamageTest : public ClusterTest {
 protected:
  // Each push becomes a pack.
  void ScrubEvery(std::chrono::seconds interval) {
    Resume("scrub");
    configure_ = [interval](NodeOptions& options) {
      options.objects.inline_bytes_max = 1;
      options.scrub_interval = interval;
    };
  }
  std::string Data(std::size_t index) const { return nodes_[index]->options.data_directory; }
  bool HasIntactPacks(std::size_t index) const {
    return !ListPacks(Data(index)).empty() && !HasRottenPack(Data(index));
  }
  ReplicaFindings Findings(std::size_t index) const {
    return nodes_[index]->node->admin().DescribeCluster()->nodes[index].findings.value();
  }

  // Three nodes have "a" with one pack each. The node `index` answers `method` with the error of `refusal`, if any.
  PartitionId ReplicatePack(std::size_t index = 0, std::string_view method = "",
                            const std::function<Status()>& refusal = Ok) {
    configure_ = [this, index, method, refusal](NodeOptions& options) {
      options.objects.inline_bytes_max = 1;
      if (options.peer_address != AddressOf(index)) {
        return;
      }
      options.links = [this, method, refusal](
                          peer::Identity& self,
                          peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
        handlers.on_call = [serve = handlers.on_call, method, refusal](
                               const peer::Identity& from, std::string_view called,
                               std::string request, Callback<Result<std::string>> answer) {
          if (const Status refused = called == method ? refusal() : Ok(); !refused) {
            std::move(answer)(refused.error());
          } else {
            serve(from, called, std::move(request), std::move(answer));
          }
        };
        return network_.NewLinks(self, std::move(handlers));
      };
    };
    const PartitionId partition = Replicate("a");
    EXPECT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "a") == 3; }));
    EXPECT_TRUE(Push(*nodes_[0], "a", "text"));
    for (const std::size_t each : {0U, 1U, 2U}) {
      EXPECT_EQ(Read(*nodes_[each], "a", "k"), "1");
      EXPECT_TRUE(Eventually([&] { return HasIntactPacks(each); }));
    }
    return partition;
  }
  CheckReport Check(std::size_t index) {
    return nodes_[index]->node->replica_checks().Run(*Open(*nodes_[index], "a"), {}).value();
  }
  void Restart(std::size_t index) {
    Stop(index);
    Start(index);
  }
  bool HasLogged(std::size_t index, std::string_view event) {
    return Eventually([&] { return nodes_[index]->logger.Count(event) > 0; });
  }

  void ExpectFenceOutlastsRestart(bool rots) {
    const auto may_copy = std::make_shared<std::atomic<bool>>(false);
    const PartitionId partition = ReplicatePack(0, internal::kDescribeReplica, [may_copy] {
      return *may_copy ? Ok() : Status(Error(Code::kUnavailable, "not now"));
    });
    if (rots) {
      Rot(ListPacks(Data(2)).at(0));
      const std::shared_ptr<Repository> damaged = Open(*nodes_[2], "a");
      ASSERT_TRUE(nodes_[2]->node->replica_checks().Run(*damaged, {}).value().replace_here);
      Stop(1);
      nodes_[2]->node->replica_checks().GiveUp(*damaged);
    } else {
      Stop(1);
      nodes_[2]->node->replica_checks().GiveUp(*Open(*nodes_[2], "a"));
    }

    Restart(2);

    EXPECT_FALSE(nodes_[2]->Find("a")) << "its clients go to another node";
    EXPECT_EQ(Findings(2).damaged, std::vector{partition});
    EXPECT_TRUE(HasLogged(2, "replica fenced"));
    *may_copy = true;
    ASSERT_TRUE(HasLogged(2, "partition copied"));
    EXPECT_EQ(Read(*nodes_[2], "a", "k"), "1");
    EXPECT_TRUE(Findings(2).damaged.empty());
  }
};

TEST_F(ClusterDamageTest, ScrubbingRepairsASleepingReplica) {
  ScrubEvery(std::chrono::seconds(1));
  idle_close_after_ = std::chrono::milliseconds(500);
  Replicate("a");
  const Result<git::SmallPush> push = Push(*nodes_[0], "a", "text");
  ASSERT_TRUE(push);
  ASSERT_TRUE(Eventually([&] {
    return HasIntactPacks(2) && nodes_[2]->metrics.Value("quorate_partitions_open") == 0;
  }));

  Rot(ListPacks(Data(2)).at(0));
  ASSERT_TRUE(Eventually([&] { return nodes_[2]->logger.Count("partition copied") > 0; }));
  EXPECT_TRUE(Eventually([&] { return HasIntactPacks(2); }));
  EXPECT_TRUE(Open(*nodes_[2], "a")->objects().Find(push->commit, 1000).value());
}

TEST_F(ClusterDamageTest, OneOfFiveReplicasIsReplacedOnceALostNodeIsRemoved) {
  ScrubEvery(std::chrono::seconds(1));
  Replicate("a");
  Start(3);
  Start(4);
  ASSERT_TRUE(Eventually([&] { return nodes_[0]->node->admin().SetReplicas(5).has_value(); }));
  ASSERT_TRUE(Eventually([&] {
    return VotersOf(*nodes_[4], "a") == 5 && nodes_[4]->node->meta().members().voters.size() == 5;
  }));
  const Result<git::SmallPush> push = Push(*nodes_[0], "a", "text");
  ASSERT_TRUE(push);
  ASSERT_TRUE(Eventually([&] { return HasIntactPacks(2); }));
  Stop(4);
  ASSERT_TRUE(
      Eventually([&] { return !nodes_[0]->node->membership().DescribeNodes().back().alive; }));
  Rot(ListPacks(Data(2)).at(0));
  ASSERT_TRUE(
      Eventually([&] { return nodes_[2]->logger.Count("damaged replica not replaced") > 0; }));

  ASSERT_TRUE(
      Eventually([&] { return nodes_[0]->node->admin().RemoveNode(NodeId{5}).has_value(); }));

  ASSERT_TRUE(
      Eventually([&] { return nodes_[2]->logger.Count("replacing a damaged replica") > 0; }));
  ASSERT_TRUE(Eventually([&] { return HasIntactPacks(2); })) << "the damaged files are deleted";
  EXPECT_TRUE(Open(*nodes_[2], "a")->objects().Find(push->commit, 1000).value());
  EXPECT_EQ(Open(*nodes_[2], "a")->transactions().members().voters.size(), 5U);
}

TEST_F(ClusterDamageTest, OneOfThreeReplicasKeepsServingBesideARemovedNode) {
  ScrubEvery(std::chrono::seconds(1));
  Replicate("a");
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_TRUE(Eventually([&] { return HasIntactPacks(1) && VotersOf(*nodes_[1], "a") == 3; }));
  Stop(2);
  ASSERT_TRUE(
      Eventually([&] { return !nodes_[0]->node->membership().DescribeNodes().back().alive; }));
  ASSERT_TRUE(
      Eventually([&] { return nodes_[0]->node->admin().RemoveNode(NodeId{3}).has_value(); }));
  ASSERT_TRUE(txn::AwaitSnapshot(nodes_[1]->node->meta()));

  Rot(ListPacks(Data(1)).at(0));

  ASSERT_TRUE(
      Eventually([&] { return nodes_[1]->logger.Count("damaged replica not replaced") > 0; }));
  EXPECT_EQ(nodes_[1]->logger.Count("replica fenced"), 0U);
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "the group has a majority"));
}

TEST_F(ClusterDamageTest, TwoReplicasThatChecksStopAtOnceAreReplaced) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  Replicate("a");
  const Result<git::SmallPush> push = Push(*nodes_[0], "a", "text");
  ASSERT_TRUE(push);
  for (const std::size_t index : {1U, 2U}) {
    ASSERT_EQ(Read(*nodes_[index], "a", "k"), "1");
    ASSERT_TRUE(Eventually([&] { return HasIntactPacks(index); }));
    Rot(ListPacks(Data(index)).at(0));
  }

  nodes_[1]->node->replica_checks().GiveUp(*Open(*nodes_[1], "a"));
  nodes_[2]->node->replica_checks().GiveUp(*Open(*nodes_[2], "a"));

  ASSERT_TRUE(Eventually([&] { return HasIntactPacks(1) && HasIntactPacks(2); }));
  for (const std::size_t index : {1U, 2U}) {
    EXPECT_TRUE(Open(*nodes_[index], "a")->objects().Find(push->commit, 1000).value());
  }
}

TEST_F(ClusterDamageTest, DamageWithoutAnIntactReplicaIsReported) {
  ScrubEvery(std::chrono::seconds(1));
  const PartitionId partition = Start(0).Create("a").value()->partition();
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_TRUE(Eventually([&] { return HasIntactPacks(0) && Findings(0).checked; }));

  Rot(ListPacks(Data(0)).at(0));
  EXPECT_TRUE(Eventually([&] { return Findings(0).damaged == std::vector{partition}; }));
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "it still serves"));
}

TEST_F(ClusterDamageTest, ACheckEndsTheReportOfDamageThatIsMended) {
  ScrubEvery(std::chrono::seconds(1));
  const PartitionId partition = Start(0).Create("a").value()->partition();
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_TRUE(Eventually([&] { return HasIntactPacks(0) && Findings(0).checked; }));
  const std::filesystem::path pack = ListPacks(Data(0)).at(0);
  const std::string intact = folder_.path() + "/intact";
  std::filesystem::copy_file(pack, intact);
  Rot(pack);
  ASSERT_TRUE(Eventually([&] { return Findings(0).damaged == std::vector{partition}; }));

  std::filesystem::rename(intact, pack);
  ASSERT_EQ(nodes_[0]
                ->node->replica_checks()
                .Run(*Open(*nodes_[0], "a"), {})
                .value()
                .replicas.front()
                .found.found,
            0U);

  EXPECT_TRUE(Findings(0).damaged.empty());
}

TEST_F(ClusterDamageTest, ACheckThatStopsOnAnotherNodeMayBeRepeated) {
  ReplicatePack(1, internal::kCheckReplica,
                [] { return Status(Error(Code::kCancelled, "the check was stopped")); });

  const Result<CheckReport> report =
      nodes_[0]->node->replica_checks().Run(*Open(*nodes_[0], "a"), {});

  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code(), Code::kUnavailable);
  EXPECT_EQ(report.error().message(), "the check on node 2 was stopped; try again");
}

TEST_F(ClusterDamageTest, ACheckWaitsForANodeThatIsBusy) {
  const auto calls = std::make_shared<std::atomic<int>>(0);
  ReplicatePack(1, internal::kCheckReplica, [calls] {
    return ++*calls > 3 ? Ok() : Status(Error(Code::kUnavailable, "other checks run there"));
  });

  const CheckReport report = Check(0);

  ASSERT_EQ(report.replicas.size(), 3U);
  EXPECT_EQ(report.replicas[1].not_checked, "");
}

TEST_F(ClusterDamageTest, AReplicaThatStaysBehindIsNotChecked) {
  ReplicatePack();
  const std::shared_ptr<Repository> behind = Open(*nodes_[2], "a");
  nodes_[2]->mounts.SetSpace("", env::FreeSpace{.bytes = 1, .files = 1 << 30});
  std::this_thread::sleep_for(std::chrono::seconds(5));
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "2"));

  const CheckReport report = Check(0);
  EXPECT_EQ(report.replicas[0].not_checked + report.replicas[1].not_checked, "");
  EXPECT_TRUE(report.replicas[2].not_checked.starts_with("its replica is behind"));
  EXPECT_NE(nodes_[2]->node->replica_checks().Run(*behind, {}).value().replicas.front().not_checked,
            "");

  const auto free_space = [this](std::string_view) {
    nodes_[2]->mounts.SetSpace("", env::FreeSpace{.bytes = 1ULL << 40, .files = 1 << 30});
  };
  const std::shared_ptr<Repository> leader = Open(*nodes_[0], "a");
  const CheckReport again =
      nodes_[0]->node->replica_checks().Run(*leader, {.on_step = free_space}).value();
  EXPECT_EQ(again.replicas[2].not_checked, "") << "the check waits for it";
}

TEST_F(ClusterDamageTest, TheOnlyReplicaRemembersItsDamageUntilACheckFindsItWhole) {
  configure_ = [](NodeOptions& options) { options.objects.inline_bytes_max = 1; };
  const PartitionId partition = Start(0).Create("a").value()->partition();
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_EQ(Read(*nodes_[0], "a", "k"), "nothing");
  const std::filesystem::path pack = ListPacks(Data(0)).at(0);
  Rot(pack);
  ASSERT_GT(Check(0).replicas.front().found.found, 0U);

  Restart(0);
  EXPECT_EQ(Findings(0).damaged, std::vector{partition});
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "it still serves"));
  ASSERT_TRUE(HasLogged(0, "damaged replica not replaced"));

  Rot(pack);  // Flips the bit back.
  ASSERT_EQ(Check(0).replicas.front().found.found, 0U);
  Restart(0);
  EXPECT_TRUE(Findings(0).damaged.empty());
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(Data(0) + "/suspects"); }));
}

TEST_F(ClusterDamageTest, AFenceOutlastsARestartWhileAVoterIsDown) {
  ExpectFenceOutlastsRestart(/*rots=*/true);
}

// As after another node has found that its references differ.
TEST_F(ClusterDamageTest, AFenceOutlastsARestartAlthoughAllObjectsAreWhole) {
  ExpectFenceOutlastsRestart(/*rots=*/false);
}

TEST_F(ClusterDamageTest, ACommitThatMeetsAFencedLeaderGoesToTheNextOne) {
  ReplicatePack();
  const std::shared_ptr<Repository> leader = Open(*nodes_[0], "a");
  const std::shared_ptr<Repository> follower = Open(*nodes_[1], "a");
  ASSERT_TRUE(txn::AwaitSnapshot(follower->transactions()));
  ASSERT_TRUE(leader->transactions().status().leading);
  nodes_[0]->node->replica_checks().GiveUp(*leader);

  const Status written = World::Write(*follower, "k", "2");

  ASSERT_TRUE(written) << written.error().ToString();
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "2");
}

TEST_F(ClusterDamageTest, AFencedReplicaServesAfterARestartIfNoOtherIsIntact) {
  const PartitionId partition = ReplicatePack(
      0, internal::kDescribeReplica, [] { return Status(Error(Code::kUnavailable, "no copy")); });
  Stop(1);
  Rot(ListPacks(Data(2)).at(0));
  nodes_[2]->node->replica_checks().GiveUp(*Open(*nodes_[2], "a"));
  Rot(ListPacks(Data(0)).at(0));

  Restart(2);
  ASSERT_TRUE(HasLogged(2, "damaged replica not replaced"));
  EXPECT_EQ(nodes_[2]->logger.Count("replica fenced"), 0U);
  EXPECT_TRUE(nodes_[2]->Find("a"));

  Restart(2);
  EXPECT_TRUE(nodes_[2]->Find("a")) << "it need not wait for another check";
  EXPECT_EQ(Findings(2).damaged, std::vector{partition});
}

TEST_F(ClusterDamageTest, ADamagedLeaderGivesWayWhileAVoterIsDown) {
  const PartitionId partition = ReplicatePack();
  ASSERT_TRUE(Eventually([&] {
    return nodes_[2]->node->admin().TransferLeadership(partition, NodeId{3}) &&
           Open(*nodes_[2], "a")->transactions().status().leading;
  }));
  Stop(1);
  Rot(ListPacks(Data(2)).at(0));

  ASSERT_FALSE(Check(2).replace_here);

  EXPECT_FALSE(nodes_[2]->Find("a")) << "its clients go to another node";
  EXPECT_TRUE(Eventually([&] { return Open(*nodes_[0], "a")->transactions().status().leading; }));
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "it still votes"));
}

TEST_F(ClusterDamageTest, ALateOrderDoesNotFenceTheCopyOfADamagedReplica) {
  ReplicatePack();
  std::shared_ptr<Repository> damaged = Open(*nodes_[2], "a");
  Rot(ListPacks(Data(2)).at(0));
  const auto repair_first = [&](std::string_view step) {
    if (step.ends_with("is being replaced by a copy")) {
      nodes_[2]->node->replica_checks().GiveUp(*std::exchange(damaged, nullptr));
      EXPECT_TRUE(HasLogged(2, "damaged replica deleted"));
    }
  };

  const CheckReport report = nodes_[0]
                                 ->node->replica_checks()
                                 .Run(*Open(*nodes_[0], "a"), {.on_step = repair_first})
                                 .value();

  EXPECT_TRUE(report.replicas.back().replaced);
  EXPECT_EQ(nodes_[2]->logger.Count("replica fenced"), 1U);
}

TEST_F(ClusterDamageTest, AMissingPackIsReported) {
  ScrubEvery(std::chrono::seconds(1));
  const PartitionId partition = Start(0).Create("a").value()->partition();
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  // A pack that vanishes while it is being installed fences the replica instead. A read waits for the installation.
  auto [done, applied] = World::Promise<Result<txn::Snapshot>>();
  Open(*nodes_[0], "a")->transactions().ReadSnapshot(std::move(done));
  ASSERT_TRUE(applied.get());

  std::filesystem::remove(ListPacks(Data(0)).at(0));
  EXPECT_TRUE(Eventually([&] { return Findings(0).damaged == std::vector{partition}; }));
}

TEST_F(ClusterDamageTest, ACopyTakesNoRottenPack) {
  Resume("balance");
  ScrubEvery(std::chrono::seconds(0));
  const PartitionId partition = Replicate("a");
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  ASSERT_TRUE(
      Eventually([&] { return HasIntactPacks(0) && HasIntactPacks(1) && HasIntactPacks(2); }));
  // The leader is the source. The first node leads the directory, so the balancer would take this group from it.
  ASSERT_TRUE(Eventually([&] {
    return nodes_[2]->node->admin().TransferLeadership(partition, NodeId{3}) &&
           Open(*nodes_[2], "a")->transactions().status().leading;
  }));
  Rot(ListPacks(Data(2)).at(0));

  Start(3);
  ASSERT_TRUE(Eventually([&] {
    return nodes_[0]->node->admin().MoveReplica(partition, NodeId{2}, NodeId{4}).has_value();
  }));
  ASSERT_TRUE(Eventually([&] {
    return nodes_[3]->logger.Count("partition copied") > 0 && !ListPacks(Data(3)).empty();
  }));
  EXPECT_FALSE(HasRottenPack(Data(3)));
  EXPECT_TRUE(Eventually([&] { return HasIntactPacks(2); })) << "the source is told, and repaired";
}

}  // namespace
}  // namespace quorate::cluster
