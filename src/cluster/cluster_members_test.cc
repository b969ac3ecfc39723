#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/testing/cluster_fixture.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

TEST_F(ClusterTest, ARepositoryHasThreeVotersAlthoughANodeIsDrainedAndStopped) {
  Replicate("a");
  ASSERT_TRUE(nodes_[0]->node->admin().DrainNode(NodeId{3}));
  Stop(2);
  ASSERT_TRUE(
      Eventually([&] { return !nodes_[0]->node->membership().DescribeNodes().back().alive; }));
  ASSERT_TRUE(nodes_[0]->Create("b"));
  ASSERT_TRUE(Write(*nodes_[0], "b", "k", "1"));
  EXPECT_EQ(VotersOf(*nodes_[0], "b"), 3U);

  Stop(0);
  EXPECT_EQ(Read(Start(2), "b", "k"), "1");
}

TEST_F(ClusterTest, ARefusedDrainNamesTheNodeThatIsDown) {
  Replicate("a");
  Stop(2);
  ASSERT_TRUE(
      Eventually([&] { return !nodes_[0]->node->membership().DescribeNodes().back().alive; }));

  const Status drained = nodes_[0]->node->admin().DrainNode(NodeId{2});

  ASSERT_FALSE(drained);
  EXPECT_NE(drained.error().message().find("Node 3 cannot be reached: start it"), std::string::npos)
      << drained.error().message();
}

TEST_F(ClusterTest, TheSecondOfTwoNodesIsOnlyACopy) {
  Start(0);
  ASSERT_TRUE(Start(1).Create("a"));
  ASSERT_TRUE(Write(*nodes_[1], "a", "k", "1"));
  ASSERT_TRUE(Eventually([&] { return VotersOfLast(*nodes_[0]) == std::vector{NodeId{1}}; }));

  Stop(1);
  EXPECT_EQ(Read(*nodes_[0], "a", "k"), "1");
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "2"));
}

TEST_F(ClusterTest, ANodeThatRunsIsNotRemovedWhileANeededOneIsAway) {
  Replicate("a");
  Stop(2);
  ASSERT_TRUE(
      Eventually([&] { return !nodes_[0]->node->membership().DescribeNodes().back().alive; }));

  const Status removed = nodes_[0]->node->admin().RemoveNode(NodeId{2});
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().code(), Code::kConflict);
  EXPECT_FALSE(nodes_[0]->node->membership().DescribeNodes()[1].leaving);
  EXPECT_EQ(nodes_[0]->node->admin().KeepNode(NodeId{2}).error().code(), Code::kConflict);
}

TEST_F(ClusterTest, DataThatKnowsNoOtherNodeDoesNotServeAloneAfterAJoin) {
  Start(0);
  Stop(0);

  World& again = Prepare(0);
  again.options.join = {AddressOf(1)};
  again.options.cancelled = [end = std::chrono::steady_clock::now() + std::chrono::seconds(1)] {
    return std::chrono::steady_clock::now() > end;
  };
  EXPECT_FALSE(again.Open());
}

TEST_F(ClusterTest, ANodeThatIsStoppedWhileItJoinsAsksNoFurtherAddress) {
  World& joining = Prepare(0);
  joining.options.join = {AddressOf(1), AddressOf(2)};
  joining.options.cancelled = [&joining] { return joining.logger.Count("cannot join yet") > 0; };

  EXPECT_EQ(joining.Open().error().code(), Code::kCancelled);
  EXPECT_EQ(joining.logger.Count("cannot join yet"), 1);
}

TEST_F(ClusterTest, ASingleNodeIsNotRemoved) {
  EXPECT_EQ(Start(0).node->admin().RemoveNode(NodeId{1}).error().message(),
            "no other node would be left");
}

TEST_F(ClusterTest, ARemovalIsTakenBack) {
  configure_ = [](NodeOptions& options) { options.copy_bytes_per_second = 1; };  // It never ends.
  ASSERT_TRUE(Start(0).Create("a"));
  ASSERT_TRUE(Push(*nodes_[0], "a", "text"));
  Start(1);
  ASSERT_TRUE(
      Eventually([&] { return nodes_[0]->node->admin().RemoveNode(NodeId{1}).has_value(); }));
  EXPECT_TRUE(nodes_[0]->node->membership().DescribeNodes().front().leaving);

  ASSERT_TRUE(nodes_[0]->node->admin().KeepNode(NodeId{1}));
  EXPECT_TRUE(
      Eventually([&] { return !nodes_[1]->node->membership().DescribeNodes().front().leaving; }));
  EXPECT_TRUE(Write(*nodes_[0], "a", "k", "1"));
}

// For calls in the name of a node. The links are in the order in which the nodes start.
std::function<void(NodeOptions&)> CollectLinks(
    const std::shared_ptr<std::vector<peer::Links*>>& links) {
  return [links](NodeOptions& options) {
    options.links = [links, make = options.links](peer::Identity& self, peer::Handlers handlers) {
      auto made = make(self, std::move(handlers));
      links->push_back(made->get());
      return made;
    };
  };
}

// Otherwise no node would archive the repository, or deliver its webhooks.
TEST_F(ClusterTest, AReplicaThatWasToLeaveServesWhenItLeads) {
  const auto links = std::make_shared<std::vector<peer::Links*>>();
  configure_ = CollectLinks(links);
  const PartitionId partition = Replicate("a");
  const auto serves_although_told_to_leave_with_leader = [&](NodeId leader) {
    proto::PartitionRequest request;
    request.set_partition(partition.value);
    static_cast<void>(nodes_[0]->node->admin().TransferLeadership(partition, leader));
    EXPECT_TRUE(internal::WaitForCall(*links->front(), NodeId{3}, internal::kReleaseReplica,
                                      request.SerializeAsString(), kWaitMax));
    return nodes_[2]->Find("a").has_value();
  };

  EXPECT_TRUE(Eventually([&] { return !serves_although_told_to_leave_with_leader(NodeId{1}); }));
  EXPECT_TRUE(Eventually([&] { return serves_although_told_to_leave_with_leader(NodeId{3}); }));
}

// The other voters lack the order, as after a restart.
TEST_F(ClusterTest, ALeaderPassesTheMoveOfItsReplicaOnToItsSuccessor) {
  const auto links = std::make_shared<std::vector<peer::Links*>>();
  configure_ = CollectLinks(links);
  const PartitionId partition = Replicate("a");
  Start(3);
  const std::string order = EncodeFields(
      internal::MoveReplicaRequest{.partition = partition, .from = NodeId{1}, .to = NodeId{4}});
  ClusterAdmin admin = nodes_[1]->node->admin();

  EXPECT_TRUE(Eventually([&] {
    const Result<ClusterDescription> cluster = admin.DescribeCluster();
    if (cluster && cluster->partitions.back().learners.empty()) {
      static_cast<void>(admin.TransferLeadership(partition, NodeId{1}));
      static_cast<void>(internal::WaitForCall(*links->back(), NodeId{1}, internal::kMoveReplica,
                                              order, kWaitMax));
    }
    return VotersOfLast(*nodes_[1]) == std::vector{NodeId{2}, NodeId{3}, NodeId{4}};
  }));
}

}  // namespace
}  // namespace quorate::cluster
