// Nodes of a cluster whose disks are full.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/cluster_admin.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

class ClusterDiskTest : public ClusterTest {
 protected:
  void SetFree(std::size_t index, std::uint64_t bytes) {
    nodes_[index]->mounts.SetSpace("", env::FreeSpace{.bytes = bytes, .files = 1 << 30});
  }
  void Fill(std::size_t index) { SetFree(index, 0); }
  void Free(std::size_t index) { SetFree(index, std::uint64_t{1} << 40); }

  bool Refers(std::size_t index) {
    const World::Found found = nodes_[index]->Find("a");
    return !found && NoLocalReplicaOf(found.error()) != nullptr;
  }

  // Writes until the last node stays far behind the first.
  bool LeaveLastBehind() {
    int value = 100;
    return Eventually([&] {
      EXPECT_TRUE(Write(*nodes_[0], "a", "k", std::to_string(++value)));
      return nodes_[0]->node->admin().DescribeCluster()->partitions.back().replicas.back().behind >
             20U;
    });
  }
};

TEST_F(ClusterDiskTest, AFullNodeStoresNothingUntilItHasRoom) {
  Replicate("a");
  Fill(2);
  EXPECT_TRUE(LeaveLastBehind());
  EXPECT_TRUE(Eventually([&] { return Refers(2); }));
  EXPECT_TRUE(nodes_[0]->node->repositories().CheckWritable(*Open(*nodes_[0], "a")));

  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "last"));
  Free(2);
  EXPECT_EQ(Read(*nodes_[2], "a", "k"), "last");
}

TEST_F(ClusterDiskTest, AReadDoesNotWaitForEntriesThatAFullNodeDrops) {
  Replicate("a");
  const auto found_before = Open(*nodes_[2], "a");
  Fill(2);
  Status read;
  int value = 100;
  ASSERT_TRUE(Eventually([&] {
    EXPECT_TRUE(Write(*nodes_[0], "a", "k", std::to_string(++value)));
    const auto found = World::Read(*found_before, "k");
    read = found ? Ok() : Status(found.error());
    return !read;
  }));
  EXPECT_EQ(read.error().code(), Code::kUnavailable);
  EXPECT_NE(read.error().message(), "the newest changes have not reached this node") << "timeout";
}

TEST_F(ClusterDiskTest, WithoutAMajorityThatHasRoomOnlyReadsGoOn) {
  Replicate("a");
  Fill(2);
  ASSERT_TRUE(LeaveLastBehind());
  ASSERT_TRUE(Write(*nodes_[0], "a", "k", "last"));
  Stop(0);

  EXPECT_EQ(Read(*nodes_[1], "a", "k"), "last");
  const auto writable = [&] {
    return nodes_[1]->node->repositories().CheckWritable(*Open(*nodes_[1], "a"));
  };
  ASSERT_TRUE(Eventually([&] { return !writable(); }));
  Free(2);
  EXPECT_TRUE(Eventually([&] { return writable().has_value(); }));
}

TEST_F(ClusterDiskTest, ReplicasLeaveANodeThatStaysFull) {
  Resume("balance");
  configure_ = [](NodeOptions& options) { options.replace_after = std::chrono::seconds(2); };
  Replicate("a");
  Fill(2);
  World& fourth = Start(3);
  EXPECT_TRUE(Eventually([&] {
    return VotersOfLast(fourth) == std::vector{NodeId{1}, NodeId{2}, NodeId{4}};
  }));
  EXPECT_TRUE(Eventually(
      [&] { return nodes_[2]->logger.Count("replica removed: its group has replaced it") > 0; }));
}

TEST_F(ClusterDiskTest, OneNewNodeRelievesThreeFullOnes) {
  Resume("balance");
  Replicate("a");
  for (std::size_t index = 0; index < 3; ++index) {
    Fill(index);
  }
  ASSERT_TRUE(Eventually([&] {
    return std::ranges::none_of(nodes_[0]->node->membership().DescribeNodes(),
                                [](const NodeDescription& node) { return node.problems.empty(); });
  }));

  World& fourth = Start(3);
  EXPECT_TRUE(Eventually([&] {
    const std::vector<NodeId> voters = VotersOfLast(fourth);
    return voters.size() == 3 && voters.back() == NodeId{4};
  }));
  EXPECT_EQ(Read(fourth, "a", "k"), "1");
}

TEST_F(ClusterDiskTest, ACopyThatDoesNotFitWaitsForRoom) {
  World& first = Start(0);
  ASSERT_TRUE(first.Create("a"));
  const auto push = Push(first, "a", "text");
  ASSERT_TRUE(push);
  World& second = Prepare(1);
  SetFree(1, second.options.free_bytes_min + 100);
  Start(second);
  EXPECT_TRUE(Eventually([&] { return second.logger.Count("partition not copied") > 0; }));

  Free(1);
  EXPECT_TRUE(Open(second, "a")->objects().Contains(push->blob).value());
  EXPECT_EQ(second.logger.Count("partition not copied"), 1);
}

}  // namespace
}  // namespace quorate::cluster
