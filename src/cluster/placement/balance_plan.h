// Decides which replicas and which leadership should move next, so that the nodes have about as much data,
// as many replicas and as many leaderships, and the replicas of a group are in different zones.
//
// Every step makes the cluster better by the same measure: a more even spread of a group over the zones first, then a voter in a
// leader zone, then a lower Imbalance(). So the steps end, whatever the cluster looks like. A replica moves only if that gains
// more than copying its data is worth.
//
// Relief of full nodes comes before all these goals: a replica on a full node moves to any node on
// which it fits. That never fills its target, so these steps end too. They spread a group less
// evenly only if it cannot take pushes otherwise. All other moves leave a tenth of their target's
// room free.
//
// A single fork frees little, so the replicas of a family that have the same voters may also move together.
//
// The functions are pure. The node that leads the meta partition calls them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/group_table.h"
#include "cluster/placement/member_plan.h"

namespace quorate::cluster {

struct BalancedNode {
  NodeId node;
  std::string zone{};
  bool may_lead = true;
  // The bytes that still fit on the node's disks, or `nullopt` if unknown. Without these values,
  // all nodes count as equally large.
  std::optional<std::uint64_t> spare{};
  bool in_leader_zone = false;
  bool is_full = false;  // True if the node refuses pushes and takes no replica.
  // True if the node's former id is not removed yet, so that no replica moves to the node.
  bool takes_over = false;

  friend bool operator==(const BalancedNode&, const BalancedNode&) = default;
};

struct ReplicaMove {
  PartitionId partition;
  MemberMove move;
};

// Returns how unevenly the replicas and their data are spread. Each move of a replica from a node
// with much load to a node with little lowers the result. The catalog's replicas do not count.
double Imbalance(const Groups& groups, const std::vector<BalancedNode>& nodes);

struct BalanceRound {
  // The nodes that run and should have replicas. The plan touches only groups that have `replicas`
  // voters, all on these nodes.
  std::vector<BalancedNode> nodes{};
  std::size_t replicas = kDefaultReplicas;
  // The plan looks only at these groups and their families.
  std::set<PartitionId> candidates{};
  std::set<PartitionId> staying{};
  // The moves that are under way. The plan counts them as finished.
  std::vector<ReplicaMove> moving{};
  // A node that gives and takes this many replicas gets no further move.
  std::size_t moves_max = 1;
  // If this is false, the free space of the nodes may be out of date. Only small replicas move
  // then, and none moves for relief.
  bool knows_space = true;
};

struct BalancePlan {
  std::vector<ReplicaMove> moves{};
  bool has_more = false;  // True if some moves had to wait.
};

// Plans the next moves. A group that has a learner comes first, because its move has begun. `table`
// is unchanged afterwards.
BalancePlan PlanReplicaMoves(GroupTable& table, const BalanceRound& round);

struct LeaderMove {
  PartitionId partition;
  NodeId from;
  NodeId to;
};

std::optional<LeaderMove> PlanLeaderMove(const Groups& groups,
                                         const std::vector<BalancedNode>& nodes);

}  // namespace quorate::cluster
