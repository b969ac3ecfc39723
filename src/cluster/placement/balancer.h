// Balancer moves replicas and leaderships until all nodes have their share of them (balance_plan.h). It
// runs on the node that leads the meta partition.
//
//   replicas      those that a person wants elsewhere, and others for balance (move_plan.h). The group's
//                 leader adds the new replica, and drops the old one in the same change in which the new one
//                 gets its vote
//   leaderships   one in each round, among the nodes that are fit. A leader that a person has chosen, or that is
//                 receiving a large push, keeps its group
//
// It surveys all groups once, and in later rounds only those that are open or have changed. Between two rounds it follows
// the replicas that move, and begins the next small ones.
//
// It keeps no state that matters: another node that takes over finds a move that has begun, and continues.
//
// One thread at a time may call it. All calls block.
#pragma once

#include <chrono>
#include <set>
#include <vector>

#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/balance_plan.h"
#include "cluster/placement/manual_moves.h"
#include "cluster/placement/move_plan.h"
#include "cluster/placement/placement.h"
#include "peer/links.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class Balancer {
 public:
  // The referenced objects must outlive the Balancer.
  struct Deps {
    const NodeEnv& env;
    const LocalRecords& records;
    const txn::TransactionManager& meta;
    const GroupSurvey& survey;
    const Catalog& catalog;
    NodeCapacity& capacity;
    ManualMoves& orders;
    const ChosenLeaders& chosen;
    const NodeRoles& roles;
    Placement& placement;
    peer::Links& links;
    std::chrono::nanoseconds round;  // See NodeOptions::sync_interval.
    std::size_t moves_max;           // See BalanceRound::moves_max.
  };

  explicit Balancer(const Deps& deps) : deps_(deps) {}

  Balancer(const Balancer&) = delete;
  Balancer& operator=(const Balancer&) = delete;

  // Takes the next steps, if there are any. Must be called every second.
  void Continue();

 private:
  // Holds what the balancer has learned since this node became the leader.
  struct State {
    MovePlanner planner;
    GroupSurvey::Cursors cursors;
    PartitionId verified{};           // See AddNextToVerify().
    std::vector<BalancedNode> nodes;  // The nodes as of the last step.
    ManualMoves::Moves orders;        // The orders as of the last step.
    std::size_t replicas = 0;
    std::chrono::nanoseconds next_round{0};
    // The balancer rests until this time, unless the planner has work.
    std::chrono::nanoseconds rests_until{0};
  };

  bool NoteChanges();
  std::set<PartitionId> ListMoving() const;
  void AddNextToVerify(std::set<PartitionId>& partitions);
  Groups SurveyChanged();
  Groups Survey(const std::set<PartitionId>& partitions);
  Groups Learn(Groups groups);
  void ForgetDeleted(const std::set<PartitionId>& partitions);
  void MoveReplicas(bool is_round);
  bool MoveLeader(Groups groups);
  void Order(const ReplicaMove& move);
  Status AskLeader(const LeaderMove& move);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  State state_;
};

}  // namespace quorate::cluster
