#include "cluster/readiness/catch_up_need.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "cluster/placement/takeover.h"

namespace quorate::cluster {
namespace {

using DebtIds = std::vector<std::uint64_t>;

template <class Nodes>
Nodes ToDebtNodes(const DebtIds& ids) {
  Nodes nodes;
  std::ranges::transform(ids, std::inserter(nodes, nodes.end()),
                         [](std::uint64_t id) { return NodeId{id}; });
  return nodes;
}

// Of node 4.
struct DebtCase {
  const char* what;
  CatchUpNeed need;
  DebtIds voters;
  DebtIds learners{};
  DebtIds alive = {1, 2, 3, 4};
  DebtIds replaces{};
  bool is_new = false;
  std::size_t replicas = 3;
  DebtIds read_replicas{};
  DebtIds full{};
};

TEST(CatchUpNeedTest, Cases) {
  using enum CatchUpNeed;
  const std::vector<DebtCase> cases = {
      {"a voter", kEntries, {1, 2, 4}},
      {"a voter beside a failed one", kEntries, {1, 2, 4}, {}, {1, 4}},
      {"a voter without a majority", kNone, {1, 2, 4}, {}, {3, 4}},
      {"no member", kNone, {1, 2, 3}},
      {"a new node gets its share", kNone, {1, 2, 3}, {4}, {1, 2, 3, 4}, {}, true},
      {"an old node replaces another one", kNone, {1, 2, 3}, {4}, {1, 2, 4}},
      {"a new node beside a failed one", kNone, {1, 2, 3}, {}, {1, 2, 4}, {}, true},
      {"its former id votes", kMembers, {1, 2, 3}, {}, {1, 2, 4}, {3}},
      {"it has begun to copy", kMembers, {1, 2, 3}, {4}, {1, 2, 4}, {3}},
      {"the votes are being exchanged", kMembers, {1, 2, 4, 3}, {}, {1, 2, 4}, {3}},
      {"another node has taken the vote", kNone, {1, 2, 5}, {}, {1, 2, 4, 5}, {3}, true},
      {"its former id had a part in a lost majority", kNone, {1, 2, 3}, {}, {1, 4, 5}, {3}},
      {"a silent voter may bring the majority back", kMembers, {1, 2, 3}, {}, {1, 4, 5}, {3}, true},
      {"two of three voters are lost", kNone, {1, 2, 3}, {}, {1, 4, 5}, {2, 3}, true},
      {"a new node beside silent voters", kNone, {1, 2, 3}, {}, {1, 4, 5}, {}, true},
      {"a full voter keeps its place", kMembers, {1, 2, 3}, {4}, {1, 2, 4}, {3}, true, 3, {}, {1}},
      {"a full node is no place", kEntries, {1}, {4}, {1, 2, 4}, {}, true, 3, {}, {2}},
      {"the third node", kMembers, {1}, {2, 4}, {1, 2, 4}, {}, true},
      {"the second node", kMembers, {1}, {}, {1, 4}, {}, true},
      {"the second node is a member", kEntries, {1}, {4}, {1, 4}, {}, true},
      {"the second node has restarted", kEntries, {1}, {4}, {1, 4}},
      {"one of five", kMembers, {1, 2, 3, 5, 6}, {}, {1, 2, 4, 5, 6}, {3}, true, 5},
      {"three become five", kNone, {1, 2, 3}, {4, 5}, {1, 2, 3, 4, 5}, {}, false, 5},
      {"a read replica holds it", kEntries, {1, 2, 3}, {4}, {1, 2, 3, 4}, {}, false, 3, {4}},
      {"a read replica takes no vote", kNone, {1, 2, 3}, {}, {1, 2, 4}, {3}, true, 3, {4}},
  };
  for (const DebtCase& one : cases) {
    const SurveyedGroup group{.partition = PartitionId{2},
                              .voters = ToDebtNodes<std::vector<NodeId>>(one.voters),
                              .learners = ToDebtNodes<std::vector<NodeId>>(one.learners)};
    const StartedNode node{.self = NodeId{4},
                           .is_new = one.is_new,
                           .alive = ToDebtNodes<std::set<NodeId>>(one.alive),
                           .read_replicas = ToDebtNodes<std::set<NodeId>>(one.read_replicas),
                           .replaces = ToDebtNodes<std::set<NodeId>>(one.replaces),
                           .full = ToDebtNodes<std::set<NodeId>>(one.full),
                           .places = one.alive.size() - one.full.size(),
                           .replicas = one.replicas};
    EXPECT_EQ(FindCatchUpNeed(group, node), one.need) << one.what;
  }
}

TEST(TakeoverTest, AFormerIdStaysWhileAGroupMayNeedItsVote) {
  const auto has_left = [](PartitionId partition, const DebtIds& voters, std::size_t replicas) {
    SurveyedGroup group{.partition = partition};
    for (const std::uint64_t voter : voters) {
      group.voters.push_back(NodeId{voter});
    }
    return CheckHasLeft(group, NodeId{3}, NodeId{9}, replicas).has_value();
  };
  constexpr PartitionId kRepository{2};
  EXPECT_TRUE(has_left(kRepository, {1, 2, 9}, 3));
  EXPECT_FALSE(has_left(kRepository, {1, 2, 3}, 3));
  EXPECT_TRUE(has_left(kRepository, {1, 2, 3, 4, 9}, 5)) << "no node is free for its vote";
  EXPECT_FALSE(has_left(kRepository, {1, 2, 9, 3}, 3)) << "a joint change";
  EXPECT_FALSE(has_left(kRepository, {1, 2, 5, 8, 9, 3, 4}, 5)) << "one of two votes";
  EXPECT_TRUE(has_left(kMetaPartition, {1, 2, 3, 4, 5}, 3));
  EXPECT_FALSE(has_left(kMetaPartition, {1, 2, 9, 3}, 3));
}

TEST(TakeoverTest, OnlyANameStandsForANode) {
  EXPECT_TRUE(IsNameOfNode("quorate-2.quorate-peers:7081"));
  EXPECT_TRUE(IsNameOfNode("1a:7081"));
  for (const char* address : {"10.0.0.7:7081", "10.7:7081", "[fd00::a]:7081", "[fe80::1%eth0]:7081",
                              "localhost:7081", "0.0.0.0:7081", ""}) {
    EXPECT_FALSE(IsNameOfNode(address)) << address;
  }
}

}  // namespace
}  // namespace quorate::cluster
