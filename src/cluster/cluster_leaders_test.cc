// Which nodes of a cluster lead.
#include <gtest/gtest.h>

#include <chrono>

#include "cluster/cluster_admin.h"
#include "cluster/testing/cluster_fixture.h"

namespace quorate::cluster {
namespace {

class ClusterLeadersTest : public ClusterTest {
 protected:
  bool FirstLeads(std::size_t groups) {
    const Result<NodeLoad> load = nodes_[0]->node->admin().DescribeLoad(NodeId{1});
    return load && load->leads == groups;
  }

  // Whether the first node leads so many groups during ten rounds of Placement. A busy machine may cause an
  // election, so callers try again.
  bool FirstKeeps(std::size_t groups) {
    const auto rounds = [this] {
      return nodes_[0]
          ->metrics.Value("quorate_task_runs_total", {{"task", "place_members"}})
          .value();
    };
    bool keeps = true;
    return Eventually([&, end = rounds() + 10] {
             keeps = FirstLeads(groups);
             return !keeps || rounds() >= end;
           }) &&
           keeps;
  }

  bool ChooseFirst(PartitionId partition) {
    return nodes_[0]->node->admin().TransferLeadership(partition, NodeId{1}).has_value();
  }
};

TEST_F(ClusterLeadersTest, AFarNodeLeadsOnlyWhatItIsGivenWhileItIsFar) {
  Resume("balance");
  const PartitionId partition = Replicate("a");
  ASSERT_TRUE(Eventually(
      [&] { return ChooseFirst(kMetaPartition) && ChooseFirst(partition) && FirstLeads(2); }));
  for (const std::size_t other : {1U, 2U}) {
    network_.SetDelay(AddressOf(0), AddressOf(other), std::chrono::milliseconds(75));
  }
  ASSERT_TRUE(Eventually([&] {
    return HasHandicap(nodes_[1]->node->membership().DescribeNodes().front().handicaps,
                       Handicap::kFar);
  }));
  ASSERT_TRUE(nodes_[0]->Create("b"));
  EXPECT_TRUE(Eventually([&] { return FirstLeads(0); }));
  EXPECT_TRUE(Eventually([&] { return ChooseFirst(partition) && FirstKeeps(1); }));
}

}  // namespace
}  // namespace quorate::cluster
