// MovePlanner decides which replicas move now: those that a person has ordered, and those that the balance wants
// (balance_plan.h).
//
// A move that has begun continues while its nodes run and its copy fits, so that no copy is made in vain. An order keeps the balance away from
// its own group only. Each round looks at the groups that have changed, and at the next few thousand of the others. The
// work is done when it has seen all of them without finding a move.
//
// Pure. The node that leads the meta partition asks.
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
  // The new replica of these orders has replaced a voter, or the old one is gone otherwise.
  std::vector<PartitionId> ended{};
};

class MovePlanner {
 public:
  static constexpr std::size_t kSeenInOneRound = 2000;

  // A new group stays where it is for one round, in which its nodes measure it.
  void Update(SurveyedGroup group);
  void Erase(PartitionId partition) { table_.Erase(partition); }
  const Groups& groups() const { return table_.groups(); }

  // The nodes have changed, so any group may have to move.
  void ReconsiderAll();
  // It adds the candidates, and the groups that stay or move, to `round`.
  MovePlan Plan(BalanceRound round, const ManualMoves::Moves& orders);

  bool HasWork() const;
  bool IsPlanned(PartitionId partition) const { return planned_.contains(partition); }
  // Plan() needs current reports of these.
  std::set<PartitionId> ListBegun() const;

 private:
  struct Planned {
    MemberMove move;
    bool is_ordered = false;  // By a person.
    bool has_begun = false;
    int unheeded = 0;  // Rounds in which the leader has not added the new replica.
  };
  // Goes round a list of groups.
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
  std::map<PartitionId, int> postponed_;  // For so many rounds, after their move has stalled.
  std::set<PartitionId> changed_;         // Since the last round.
  std::set<PartitionId> new_;             // Since the last round that knew the free space,
  std::set<PartitionId> unmeasured_;      // and before that one.
  bool has_planned_ = false;
  Scan all_;
  Scan large_;  // They may be few among many, and matter most.
};

}  // namespace quorate::cluster
