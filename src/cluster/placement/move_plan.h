// MovePlanner decides which replicas move now: those that an administrator has ordered, and those
// that the balance wants (balance_plan.h).
//
// A move that has begun continues while its nodes run and its copy fits, so that no copy is made in vain. An order keeps the balance away from
// its own group only. Each round looks at the groups that have changed, and at the next few thousand of the others. The
// work is done when it has seen all of them without finding a move.
//
// The class does no I/O. The node that leads the meta partition calls it.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "base/ids.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/balance_plan.h"
#include "cluster/placement/group_table.h"
#include "cluster/placement/manual_moves.h"

namespace quorate::cluster {

struct MovePlan {
  std::vector<ReplicaMove> beginning{};
  std::vector<ReplicaMove> continuing{};
  // The orders whose new replica has replaced a voter, or whose old replica is gone for another
  // reason.
  std::vector<PartitionId> ended{};
};

class MovePlanner {
 public:
  static constexpr std::size_t kSeenInOneRound = 2000;

  // Stores the report of a group. A new group stays where it is for one round, in which its nodes
  // measure it.
  void Update(SurveyedGroup group);
  void Erase(PartitionId partition) { table_.Erase(partition); }
  const Groups& groups() const { return table_.groups(); }

  // Has the planner look at all groups again, because the nodes have changed and any group may have
  // to move.
  void ReconsiderAll();
  // Plans the next moves. It adds the candidates, and the groups that stay or move, to `round`.
  MovePlan Plan(BalanceRound round, const ManualMoves::Moves& orders);

  bool HasWork() const;
  bool IsPlanned(PartitionId partition) const { return planned_.contains(partition); }
  // Returns the groups whose move has begun. Plan() needs current reports of them.
  std::set<PartitionId> ListBegun() const;

 private:
  struct Planned {
    MemberMove move;
    bool is_ordered = false;  // True if an administrator has ordered the move.
    bool has_begun = false;
    int unheeded = 0;  // Rounds in which the leader has not added the new replica.
  };
  // The position of a scan that cycles through a list of groups.
  struct Scan {
    PartitionId last{};
    std::size_t left = 0;
  };

  void DropFinished(const BalanceRound& round, const ManualMoves::Moves& orders);
  void DropStalled(BalanceRound& round);
  void FollowOrders(const ManualMoves::Moves& orders, BalanceRound& round, MovePlan& plan);
  void ChooseCandidates(BalanceRound& round);
  void Begin(std::size_t moves_max, MovePlan& plan);

  GroupTable table_;
  std::map<PartitionId, Planned> planned_;
  // The number of rounds for which each group waits after its move has stalled.
  std::map<PartitionId, int> postponed_;
  std::set<PartitionId> changed_;  // The groups that have changed since the last round.
  // The groups that are new since the last round that knew the free space.
  std::set<PartitionId> new_;
  std::set<PartitionId> unmeasured_;  // The groups that were new in that round.
  bool has_planned_ = false;
  Scan all_;
  // Large groups have a scan of their own, because they may be few among many and matter most.
  Scan large_;
};

}  // namespace quorate::cluster
