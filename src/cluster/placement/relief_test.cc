// Seeded clusters whose disks the data fills, and the moves that the balancer plans for them.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/testing/plan_all.h"

namespace quorate::cluster {
namespace {

// All nodes have all groups, and have just run out of space.
class FilledCluster {
 public:
  FilledCluster(Prng& prng, std::size_t replicas, bool has_zones, bool has_forks)
      : replicas_(replicas) {
    std::vector<NodeId> voters;
    voters.reserve(replicas);
    while (voters.size() < replicas) {
      voters.push_back(NodeId{voters.size() + 1});
    }
    for (std::uint64_t id = 2 + replicas + prng.Below(30); id >= 2; --id) {
      groups_[PartitionId{id}] = {
          .partition = PartitionId{id}, .voters = voters, .bytes = kSmallest << prng.Below(10)};
    }
    for (const auto& [origin, group] : has_forks ? groups_ : Groups()) {
      AddForks(prng, origin);
    }
    for (const NodeId node : voters) {
      AddNode(has_zones ? std::to_string(node.value) : "", Held(node) - prng.Below(kSmallest));
    }
  }

  void AddNode(const std::string& zone, std::uint64_t disk) {
    nodes_.push_back({.node = NodeId{nodes_.size() + 1}, .zone = zone});
    disks_.push_back(disk);
  }

  // Returns the number of moves.
  int Balance() {
    constexpr int kMovesMax = 1000;
    int moves = 0;
    for (int before = -1; before != moves && moves < kMovesMax;) {
      before = moves;
      for (const ReplicaMove& next : PlanForAll(groups_, Measure(), replicas_)) {
        std::ranges::replace(groups_.at(next.partition).voters, next.move.from, next.move.to);
        EXPECT_FALSE(IsFull(next.move.to));
        ++moves;
      }
    }
    EXPECT_LT(moves, kMovesMax) << "it never ends";
    return moves;
  }

  bool TakesPushes() const {
    return std::ranges::all_of(groups_, [this](const auto& one) {
      const auto full =
          std::ranges::count_if(one.second.voters, [this](NodeId node) { return IsFull(node); });
      return static_cast<std::size_t>(full) <= replicas_ / 2;
    });
  }

  std::uint64_t Held(NodeId node) const {
    std::uint64_t held = 0;
    std::set<PartitionId> families;
    for (const auto& [partition, group] : groups_) {
      if (group.HasMember(node)) {
        held += group.bytes - (families.insert(group.family).second ? 0 : group.shared);
      }
    }
    return held;
  }

 private:
  static constexpr std::uint64_t kSmallest = 4 << 20;

  void AddForks(Prng& prng, PartitionId id) {
    SurveyedGroup& origin = groups_.at(id);
    for (std::uint64_t left = prng.Below(8); left > 0; --left) {
      origin.shared = origin.bytes;
      origin.family = id;
      SurveyedGroup fork = origin;
      fork.partition = groups_.rbegin()->first.Next();
      fork.bytes += prng.OneIn(2) ? 0 : prng.Below(kSmallest);
      groups_.emplace(fork.partition, fork);
    }
  }

  bool IsFull(NodeId node) const { return Held(node) >= disks_[node.value - 1]; }

  std::vector<BalancedNode> Measure() const {
    std::vector<BalancedNode> nodes = nodes_;
    for (BalancedNode& node : nodes) {
      node.is_full = IsFull(node.node);
      node.spare = node.is_full ? 0 : disks_[node.node.value - 1] - Held(node.node);
    }
    return nodes;
  }

  const std::size_t replicas_;
  Groups groups_;
  std::vector<BalancedNode> nodes_;
  std::vector<std::uint64_t> disks_;  // Of nodes_.
};

TEST(ReliefTest, OneNodeWithAnEqualDiskBringsPushesBack) {
  for (std::uint64_t seed = 1; seed <= 800; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    const bool has_zones = prng.OneIn(2);
    FilledCluster cluster(prng, prng.OneIn(2) ? 3 : 5, has_zones, /*has_forks=*/seed > 400);
    ASSERT_FALSE(cluster.TakesPushes());
    EXPECT_EQ(cluster.Balance(), 0);

    cluster.AddNode(has_zones ? "1" : "", cluster.Held(NodeId{1}));
    cluster.Balance();
    ASSERT_TRUE(cluster.TakesPushes());
  }
}

// Four nodes with repositories that are too small for a record of their size.
class SmallRepositories {
 public:
  static constexpr std::uint64_t kMiB = 1 << 20;

  // Each node has three quarters of them, and so many MiB spare.
  SmallRepositories(std::uint64_t count, std::uint64_t bytes,
                    const std::vector<std::uint64_t>& spare)
      : bytes_(bytes) {
    for (std::uint64_t id = 2; id < 2 + count; ++id) {
      std::vector<NodeId> voters = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}};
      std::erase(voters, NodeId{1 + id % 4});
      groups_[PartitionId{id}] = {.partition = PartitionId{id}, .voters = voters};
    }
    for (const std::uint64_t mebibytes : spare) {
      nodes_.push_back({.node = NodeId{nodes_.size() + 1}, .spare = mebibytes * kMiB});
    }
  }

  // Returns the number of moves. A source gets its space back one round late.
  std::size_t Balance() {
    std::size_t count = 0;
    std::vector<ReplicaMove> moves;
    for (int round = 0; round < 200; ++round) {
      for (const ReplicaMove& earlier : std::exchange(moves, PlanForAll(groups_, nodes_, 3))) {
        SpareOf(earlier.move.from) += bytes_;
      }
      for (const ReplicaMove& next : moves) {
        std::ranges::replace(groups_.at(next.partition).voters, next.move.from, next.move.to);
        SpareOf(next.move.to) -= bytes_;
        ++count;
      }
    }
    return count;
  }
  std::uint64_t& SpareOf(NodeId node) { return nodes_.at(node.value - 1).spare.value(); }
  void AddLarge(const std::vector<NodeId>& voters, std::uint64_t bytes) {
    const PartitionId id = groups_.rbegin()->first.Next();
    groups_[id] = {.partition = id, .voters = voters, .bytes = bytes};
  }

 private:
  const std::uint64_t bytes_;
  Groups groups_;
  std::vector<BalancedNode> nodes_;
};

TEST(ReliefTest, SmallRepositoriesOnTightDisksComeToRest) {
  for (const std::uint64_t count : {60U, 600U}) {
    for (const std::uint64_t kibibytes : {50U, 500U, 1000U}) {
      const std::uint64_t unit = count / 60;
      SmallRepositories cluster(count, kibibytes << 10,
                                {10 * unit, 14 * unit, 14 * unit, 18 * unit});

      EXPECT_LT(cluster.Balance(), count / 2) << count << " of " << kibibytes << " KiB";
      EXPECT_EQ(cluster.Balance(), 0U) << count << " of " << kibibytes << " KiB";
    }
  }
}

TEST(ReliefTest, BalanceDoesNotFillANodeThatWasJustRelieved) {
  SmallRepositories cluster(32, 600 << 10, {4, 30, 47, 4});
  cluster.AddLarge({NodeId{1}, NodeId{2}, NodeId{4}}, 600 * SmallRepositories::kMiB);

  cluster.Balance();

  EXPECT_GE(std::min(cluster.SpareOf(NodeId{1}), cluster.SpareOf(NodeId{4})),
            4 * SmallRepositories::kMiB);
}

TEST(ReliefTest, ANewPlannerTakesAMovingFamilyFromOneNode) {
  constexpr std::uint64_t kShared = 100 << 20;
  Groups groups;
  for (std::uint64_t id = 2; id <= 4; ++id) {
    SurveyedGroup& group = groups[PartitionId{id}];
    group = {.partition = PartitionId{id},
             .voters = {NodeId{1}, NodeId{2}, NodeId{3}},
             .bytes = kShared};
    group.learners = {NodeId{4}};
    group.shared = kShared;
    group.family = PartitionId{2};
  }
  std::vector<BalancedNode> nodes;
  for (std::uint64_t id = 1; id <= 4; ++id) {
    BalancedNode& node = nodes.emplace_back(BalancedNode{.node = NodeId{id}, .zone = ""});
    node.is_full = id < 4;
    node.spare = node.is_full ? 0 : kShared;
  }
  std::multiset<NodeId> sources;
  for (const ReplicaMove& next : PlanForAll(groups, nodes, 3)) {
    sources.insert(next.move.from);
  }
  ASSERT_EQ(sources.size(), 3U);
  EXPECT_EQ(sources.count(*sources.begin()), 3U);
}

}  // namespace
}  // namespace quorate::cluster
