#include "cluster/placement/balance_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>

#include "cluster/common/replica_ids.h"
#include "cluster/testing/plan_all.h"

namespace quorate::cluster {
namespace {

// A cluster in which plans are carried out, one step after the other.
class Cluster {
 public:
  explicit Cluster(unsigned seed) : random_(seed) {}

  void AddNode(const std::string& zone, std::optional<std::uint64_t> disk = {}) {
    const NodeId id{nodes_.size() + 1};
    nodes_.push_back({.node = id, .zone = zone});
    disks_.push_back(disk);
    alive_.insert(id);
  }
  void AddGroups(std::size_t count, std::uint64_t bytes = 0) {
    for (std::size_t i = 0; i < count; ++i) {
      GroupState group;
      group.partition = PartitionId{groups_.size() + 2};
      std::vector<BalancedNode> shuffled = nodes_;
      std::ranges::shuffle(shuffled, random_);
      for (std::size_t n = 0; n < kDefaultReplicas; ++n) {
        group.members.voters.push_back(FirstReplicaId(shuffled[n].node));
        AddProgress(group, group.members.voters.back());
      }
      group.leader = group.members.voters.front();
      group.last = Lsn{1000};
      groups_.push_back(std::move(group));
      bytes_.push_back(bytes);
    }
  }
  void Kill(NodeId node) {
    alive_.erase(node);
    for (GroupState& group : groups_) {
      for (consensus::PeerProgress& peer : group.progress) {
        peer.recent_active = alive_.contains(NodeOf(peer.id));
      }
      if (NodeOf(group.leader) == node) {
        group.leader = *std::ranges::find_if(group.members.voters, [this](ReplicaId voter) {
          return alive_.contains(NodeOf(voter));
        });
      }
    }
  }

  // Until there is nothing left to do.
  void ComeToRest() {
    int moves = 0;
    const int moves_max = static_cast<int>(groups_.size() * kDefaultReplicas * 3 + 10);
    for (int before = -1; before != moves;) {
      before = moves;
      for (const ReplicaMove& move : PlanForAll(Report(), Running(), kDefaultReplicas)) {
        ASSERT_LT(++moves, moves_max) << "it never ends";
        Carry(move);
      }
    }
    for (GroupState& group : groups_) {
      Settle(group);
    }
    moves = 0;
    while (const std::optional<LeaderMove> move = PlanLeaderMove(Report(), Running())) {
      ASSERT_LT(++moves, moves_max) << "it never ends";
      GroupState& group = groups_[move->partition.value - 2];
      ASSERT_EQ(NodeOf(group.leader), move->from);
      group.leader = *std::ranges::find(group.members.voters, move->to, NodeOf);
    }
  }

  // Takes so many steps, and forgets the move.
  void BeginMove(GroupState& group, const MemberMove& move, unsigned steps) {
    group.move = move;
    for (; steps > 0; --steps) {
      const MemberPlan plan = Plan(group);
      if (plan.change) {
        Apply(group, *plan.change);
      }
    }
    group.move.reset();
  }

  // The steps of one group.
  void Settle(GroupState& group) {
    for (int steps = 0;; ++steps) {
      ASSERT_LT(steps, 30) << "it never ends";
      const MemberPlan plan = Plan(group);
      if (plan.hand_over) {
        const auto next = ChooseNextLeader(group, {alive_.begin(), alive_.end()});
        ASSERT_TRUE(next);
        group.leader = *next;
      } else if (plan.change) {
        Apply(group, *plan.change);
      } else {
        return;
      }
    }
  }

  std::map<NodeId, int> Replicas() const {
    std::map<NodeId, int> count;
    for (const BalancedNode& node : nodes_) {
      count[node.node] = 0;
    }
    for (const GroupState& group : groups_) {
      for (const ReplicaId voter : group.members.voters) {
        ++count[NodeOf(voter)];
      }
    }
    return count;
  }
  // In GiB.
  std::map<NodeId, int> Data() const {
    std::map<NodeId, int> data;
    for (const BalancedNode& node : nodes_) {
      data[node.node] = static_cast<int>(Held(node.node) >> 30);
    }
    return data;
  }
  std::uint64_t copied() const { return copied_; }
  std::map<NodeId, int> Leaders() const {
    std::map<NodeId, int> count;
    for (const BalancedNode& node : nodes_) {
      count[node.node] = 0;
    }
    for (const GroupState& group : groups_) {
      ++count[NodeOf(group.leader)];
    }
    return count;
  }
  std::size_t ZonesOf(const GroupState& group) const {
    std::set<std::string> zones;
    for (const NodeId node : NodesOf(group.members.voters)) {
      zones.insert(nodes_[node.value - 1].zone);
    }
    return zones.size();
  }
  std::vector<GroupState>& groups() { return groups_; }

 private:
  void Carry(const ReplicaMove& move) {
    GroupState& group = groups_[move.partition.value - 2];
    const std::size_t zones = ZonesOf(group);
    const double before = Imbalance(Report(), Running());
    const bool begun = !group.members.learners.empty();
    group.move = move.move;
    Settle(group);
    group.move.reset();
    copied_ += begun ? 0 : bytes_[move.partition.value - 2];
    if (ZonesOf(group) == zones && !begun) {
      ASSERT_LT(Imbalance(Report(), Running()), before) << "a step for the worse";
    }
  }

  MemberPlan Plan(GroupState group) const {
    group.may_lead = {alive_.begin(), alive_.end()};
    return PlanMembers(group,
                       {.usable = {alive_.begin(), alive_.end()}, .leaving = {}, .gone = {}});
  }

  static void AddProgress(GroupState& group, ReplicaId replica) {
    consensus::PeerProgress& peer = group.progress.emplace_back();
    peer.id = replica;
    peer.matched = Lsn{1000};
    peer.state = consensus::ProgressState::kReplicate;
    peer.recent_active = true;
  }

  std::size_t LiveVoters(const GroupState& group) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        group.members.voters, [this](ReplicaId voter) { return alive_.contains(NodeOf(voter)); }));
  }

  void Apply(GroupState& group, const consensus::ConfChange& change) {
    for (const consensus::ConfChange::Single& step : change.changes) {
      ASSERT_TRUE(step.kind != consensus::ConfChangeKind::kRemove || step.replica != group.leader);
      std::erase(group.members.voters, step.replica);
      std::erase(group.members.learners, step.replica);
      if (step.kind == consensus::ConfChangeKind::kAddVoter) {
        group.members.voters.push_back(step.replica);
      } else if (step.kind == consensus::ConfChangeKind::kAddLearner) {
        group.members.learners.push_back(step.replica);
        AddProgress(group, step.replica);
      }
    }
    for (consensus::PeerProgress& peer : group.progress) {
      peer.learner = std::ranges::count(group.members.learners, peer.id) > 0;
    }
    group.last = group.last.Next();
    ASSERT_GT(LiveVoters(group), group.members.voters.size() / 2) << "no majority is left";
    ASSERT_EQ(group.members.voters.size(), kDefaultReplicas);
  }

  Groups Report() const {
    Groups groups;
    for (const GroupState& group : groups_) {
      groups[group.partition] = {.partition = group.partition,
                                 .voters = NodesOf(group.members.voters),
                                 .learners = NodesOf(group.members.learners),
                                 .leader = NodeOf(group.leader),
                                 .bytes = bytes_[group.partition.value - 2]};
    }
    return groups;
  }
  std::vector<BalancedNode> Running() const {
    std::vector<BalancedNode> running;
    for (BalancedNode node : nodes_) {
      const std::optional<std::uint64_t> disk = disks_[node.node.value - 1];
      const std::uint64_t held = disk ? Held(node.node) : 0;
      if (alive_.contains(node.node) && (!disk || *disk > held)) {  // Not with a full disk.
        node.spare = disk ? std::optional(*disk - held) : std::nullopt;
        running.push_back(node);
      }
    }
    return running;
  }
  std::uint64_t Held(NodeId node) const {
    std::uint64_t held = 0;
    for (const GroupState& group : groups_) {
      for (const auto* members : {&group.members.voters, &group.members.learners}) {
        held +=
            std::ranges::count(*members, node, NodeOf) > 0 ? bytes_[group.partition.value - 2] : 0;
      }
    }
    return held;
  }

  std::mt19937 random_;
  std::vector<BalancedNode> nodes_;
  std::set<NodeId> alive_;
  std::vector<GroupState> groups_;
  std::vector<std::optional<std::uint64_t>> disks_;  // Of nodes_.
  std::vector<std::uint64_t> bytes_;                 // Of groups_.
  std::uint64_t copied_ = 0;
};

constexpr std::uint64_t kGiB = 1 << 30;

int Spread(const std::map<NodeId, int>& counts) {
  const auto [least, most] =
      std::ranges::minmax_element(counts, {}, [](const auto& entry) { return entry.second; });
  return most->second - least->second;
}

TEST(BalancePlanTest, NewNodesGetTheirShare) {
  Cluster cluster(1);
  for (int i = 0; i < 3; ++i) {
    cluster.AddNode("");
  }
  cluster.AddGroups(40);
  cluster.AddNode("");
  cluster.AddNode("");
  cluster.ComeToRest();
  EXPECT_LE(Spread(cluster.Replicas()), 1);
  EXPECT_LE(Spread(cluster.Leaders()), 1);
}

TEST(BalancePlanTest, LargeRepositoriesAreSpreadByTheirSize) {
  Cluster cluster(1);
  for (int i = 0; i < 3; ++i) {
    cluster.AddNode("");
  }
  cluster.AddGroups(10, 50 * kGiB);
  cluster.AddGroups(60);
  cluster.AddNode("");
  cluster.AddNode("");
  cluster.ComeToRest();
  EXPECT_LE(Spread(cluster.Data()), 50);
  EXPECT_LE(Spread(cluster.Replicas()), 1);
}

TEST(BalancePlanTest, NothingLargeMovesForLittle) {
  Cluster cluster(1);
  for (int i = 0; i < 3; ++i) {
    cluster.AddNode("");
  }
  cluster.AddGroups(1, 50 * kGiB);
  cluster.AddGroups(30);
  cluster.AddNode("");
  cluster.ComeToRest();
  EXPECT_EQ(cluster.copied(), 0U) << "one node would be without it, as before";
  EXPECT_LE(Spread(cluster.Replicas()), 1);
}

TEST(BalancePlanTest, RepositoriesOfLikeSizeAreSpreadByTheirNumber) {
  Cluster cluster(1);
  for (int i = 0; i < 3; ++i) {
    cluster.AddNode("");
  }
  for (int i = 0; i < 40; ++i) {
    cluster.AddGroups(1, kGiB + static_cast<std::uint64_t>(i) * (kGiB / 400));
  }
  cluster.AddNode("");
  cluster.ComeToRest();
  EXPECT_LE(Spread(cluster.Replicas()), 3);
}

TEST(BalancePlanTest, WhatAPersonHasMovedStays) {
  Groups groups;
  for (std::uint64_t id = 2; id < 6; ++id) {
    groups[PartitionId{id}] = {.partition = PartitionId{id},
                               .voters = {NodeId{1}, NodeId{2}, NodeId{3}}};
  }
  const std::vector<BalancedNode> nodes = {
      {.node = NodeId{1}}, {.node = NodeId{2}}, {.node = NodeId{3}}, {.node = NodeId{4}}};
  std::set staying = {PartitionId{2}, PartitionId{3}, PartitionId{5}};
  const std::vector<ReplicaMove> moves = PlanForAll(groups, nodes, kDefaultReplicas, staying);
  ASSERT_EQ(moves.size(), 1U);
  EXPECT_EQ(moves.front().partition, PartitionId{4});
  staying.insert(PartitionId{4});
  EXPECT_TRUE(PlanForAll(groups, nodes, kDefaultReplicas, staying).empty());
}

TEST(BalancePlanTest, ALeadershipStaysWhileAReplicaOfItsGroupMoves) {
  const auto with_learner = [](PartitionId partition) {
    return SurveyedGroup{.partition = partition,
                         .voters = {NodeId{1}, NodeId{2}, NodeId{3}},
                         .learners = {NodeId{4}},
                         .leader = NodeId{1}};
  };
  const std::vector<BalancedNode> nodes = {{.node = NodeId{1}, .may_lead = true},
                                           {.node = NodeId{2}, .may_lead = true}};
  Groups groups = {{PartitionId{2}, with_learner(PartitionId{2})},
                   {PartitionId{3}, with_learner(PartitionId{3})}};
  EXPECT_FALSE(PlanLeaderMove(groups, nodes));

  groups.emplace(kMetaPartition, with_learner(kMetaPartition));
  const std::optional<LeaderMove> move = PlanLeaderMove(groups, nodes);
  ASSERT_TRUE(move) << "the learners of the directory are no sign of a move";
  EXPECT_EQ(move->partition, kMetaPartition);
}

TEST(BalancePlanTest, ASmallDiskIsNotFilled) {
  Cluster cluster(1);
  for (const std::uint64_t disk : {2000U, 2000U, 2000U, 400U}) {
    cluster.AddNode("", disk * kGiB);
  }
  cluster.AddGroups(40, 10 * kGiB);
  cluster.ComeToRest();
  const int small = cluster.Data().at(NodeId{4});
  EXPECT_GE(small, 50);
  EXPECT_LE(small, 100) << "as if all disks were equal, it would be 300";
}

TEST(BalancePlanTest, ReplicasAreInDifferentZones) {
  Cluster cluster(1);
  for (const char* zone : {"a", "a", "a", "b"}) {
    cluster.AddNode(zone);
  }
  cluster.AddGroups(20);
  cluster.ComeToRest();
  for (const GroupState& group : cluster.groups()) {
    EXPECT_EQ(cluster.ZonesOf(group), 2U);
  }
  cluster.AddNode("c");
  cluster.ComeToRest();
  for (const GroupState& group : cluster.groups()) {
    EXPECT_EQ(cluster.ZonesOf(group), 3U);
  }
}

TEST(BalancePlanTest, AMoveWaitsWhileAMemberIsAway) {
  Cluster cluster(1);
  for (int i = 0; i < 4; ++i) {
    cluster.AddNode("");
  }
  cluster.AddGroups(1);
  GroupState& group = cluster.groups().front();
  const std::vector<ReplicaId> before = group.members.voters;
  NodeId free{1};
  while (std::ranges::contains(before, free, NodeOf)) {
    free = free.Next();
  }
  cluster.Kill(NodeOf(before.back()));
  group.move = {.from = NodeOf(before[1]), .to = free};
  cluster.Settle(group);
  EXPECT_EQ(group.members.voters, before);
  EXPECT_TRUE(group.members.learners.empty());
}

// Whatever the cluster looks like, and while nodes are lost: the plan ends, and each step leaves a
// majority that runs. Settle() and Apply() check that.
TEST(BalancePlanTest, RandomClustersComeToRest) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto below = [&random](unsigned end) { return static_cast<unsigned>(random() % end); };
    Cluster cluster(seed);
    const unsigned zones = 1 + below(4);
    const bool disks = below(2) == 0;
    const auto add_nodes = [&](unsigned count) {
      for (unsigned i = 0; i < count; ++i) {
        cluster.AddNode(std::string(1, static_cast<char>('a' + below(zones))),
                        disks ? std::optional((kGiB << 6U) << below(8)) : std::nullopt);
      }
    };
    const auto add_groups = [&](unsigned count) {
      for (unsigned i = 0; i < count; ++i) {
        cluster.AddGroups(1, below(2) == 0 ? 0 : std::uint64_t{1 + below(1000)} << (20 + below(8)));
      }
    };
    add_nodes(3 + below(3));
    add_groups(below(30));
    add_nodes(below(4));
    add_groups(below(10));
    if (below(2) == 0) {  // A learner of a move that was given up.
      for (GroupState& group : cluster.groups()) {
        cluster.BeginMove(group, {.from = NodeOf(group.leader), .to = NodeId{1 + below(4)}},
                          below(3));
      }
    }
    if (below(2) == 0) {
      cluster.Kill(NodeId{1 + below(3)});
    }
    cluster.ComeToRest();
    if (::testing::Test::HasFatalFailure()) {
      return;
    }
  }
}

TEST(BalancePlanTest, AChosenLeaderCountsAndStays) {
  const std::vector<BalancedNode> nodes = {{.node = NodeId{1}}, {.node = NodeId{2}}};
  Groups groups;
  for (const PartitionId id : {PartitionId{2}, PartitionId{3}}) {
    groups[id] = {.partition = id,
                  .voters = {NodeId{1}, NodeId{2}},
                  .leader = NodeId{1},
                  .leader_stays = true};
  }
  EXPECT_FALSE(PlanLeaderMove(groups, nodes));
  groups.at(PartitionId{3}).leader_stays = false;
  EXPECT_EQ(PlanLeaderMove(groups, nodes).value().partition, PartitionId{3});
}

TEST(LeaderZonesTest, AReplicaMovesThere) {
  const PartitionId partition{2};
  const Groups groups = {
      {partition, {.partition = partition, .voters = {NodeId{1}, NodeId{2}, NodeId{3}}}}};
  std::vector<BalancedNode> nodes = {
      {NodeId{1}, "a"}, {NodeId{2}, "b"}, {NodeId{3}, "c"}, {NodeId{4}, "d"}};
  EXPECT_TRUE(PlanForAll(groups, nodes, kDefaultReplicas).empty());
  nodes.back().in_leader_zone = true;
  EXPECT_EQ(PlanForAll(groups, nodes, kDefaultReplicas).at(0).move.to, NodeId{4});
}

TEST(BalancePlanTest, NoZoneKeepsThreeOfFiveVoters) {
  std::vector<BalancedNode> nodes;
  for (const char* zone : {"a", "a", "a", "b", "c", "c"}) {
    nodes.push_back({.node = NodeId{nodes.size() + 1}, .zone = zone});
  }
  const PartitionId partition{2};
  const Groups groups = {{partition,
                          {.partition = partition,
                           .voters = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}}}}};

  EXPECT_LE(PlanForAll(groups, nodes, 5).at(0).move.from, NodeId{3});
  EXPECT_TRUE(PlanForAll(groups, nodes, 3).empty()) << "the group is about to shrink";
}

}  // namespace
}  // namespace quorate::cluster
