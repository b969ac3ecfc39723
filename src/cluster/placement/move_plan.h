// Decides which replicas move now: those that a person has ordered, and those that the balance wants
// (balance_plan.h).
//
// A move that has begun always continues, so that no copy is made in vain. At most one begins in each round. An
// order keeps the balance away from its own group only.
//
// Pure. The node that leads the meta partition asks.
#pragma once

#include <vector>

#include "base/ids.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/balance_plan.h"
#include "cluster/placement/manual_moves.h"

namespace quorate::cluster {

struct MovePlan {
  std::vector<ReplicaMove> moves{};
  // The new replica of these orders has replaced a voter, or the old one is gone otherwise.
  std::vector<PartitionId> ended{};
};

// `nodes` as for PlanReplicaMove(). `moving` are the moves of the last round: their replicas may not be in the
// group yet.
MovePlan PlanMoves(Groups groups, const std::vector<BalancedNode>& nodes,
                   const ManualMoves::Moves& orders, const ManualMoves::Moves& moving,
                   std::size_t replicas);

}  // namespace quorate::cluster
