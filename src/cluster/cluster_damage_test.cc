#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/rpc/calls.h"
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
  ASSERT_TRUE(Eventually([&] { return !nodes_[0]->node->DescribeNodes().back().alive; }));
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
  ASSERT_TRUE(Eventually([&] { return !nodes_[0]->node->DescribeNodes().back().alive; }));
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

  nodes_[1]->node->ReplaceReplica(*Open(*nodes_[1], "a"));
  nodes_[2]->node->ReplaceReplica(*Open(*nodes_[2], "a"));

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
  ASSERT_EQ(nodes_[0]->node->Check(*Open(*nodes_[0], "a"), {}).value().replicas.front().found.found,
            0U);

  EXPECT_TRUE(Findings(0).damaged.empty());
}

TEST_F(ClusterDamageTest, ACheckThatStopsOnAnotherNodeMayBeRepeated) {
  configure_ = [this](NodeOptions& options) {
    if (options.peer_address != AddressOf(1)) {
      return;
    }
    options.links = [this](peer::Identity& self,
                           peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
      handlers.on_call = [serve = handlers.on_call](const peer::Identity& from,
                                                    std::string_view method, std::string request,
                                                    Callback<Result<std::string>> answer) {
        if (method == internal::kCheckReplica) {
          std::move(answer)(Error(Code::kCancelled, "the check was stopped"));
        } else {
          serve(from, method, std::move(request), std::move(answer));
        }
      };
      return network_.NewLinks(self, std::move(handlers));
    };
  };
  Replicate("a");
  ASSERT_TRUE(Eventually([&] { return VotersOf(*nodes_[0], "a") == 3; }));

  const Result<CheckReport> report = nodes_[0]->node->Check(*Open(*nodes_[0], "a"), {});

  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code(), Code::kUnavailable);
  EXPECT_EQ(report.error().message(), "the check on node 2 was stopped; try again");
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
