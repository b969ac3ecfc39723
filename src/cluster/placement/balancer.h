// Balancer moves replicas and leaderships until all nodes have their share of them (balance_plan.h). It
// runs on the node that leads the meta partition.
//
//   replicas      those that a person wants elsewhere, and others one at a time (move_plan.h). The group's
//                 leader adds the new replica, and drops the old one in the same change in which the new one
//                 gets its vote
//   leaderships   one in each round, among the nodes that are fit. A leader that a person has chosen, or that is
//                 receiving a large push, keeps its group
//
// It keeps no state that matters: another node that takes over finds a move that has begun, and continues.
//
// One thread at a time. Everything blocks.
#pragma once

#include <chrono>
#include <vector>

#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/balance_plan.h"
#include "cluster/placement/manual_moves.h"
#include "cluster/placement/placement.h"
#include "peer/links.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class Balancer {
 public:
  // All references outlive it.
  struct Deps {
    const NodeEnv& env;
    const LocalRecords& records;
    const txn::TransactionManager& meta;
    const GroupSurvey& survey;
    const NodeCapacity& capacity;
    ManualMoves& orders;
    const ChosenLeaders& chosen;
    const NodeRoles& roles;
    Placement& placement;
    peer::Links& links;
  };

  explicit Balancer(const Deps& deps) : deps_(deps) {}

  Balancer(const Balancer&) = delete;
  Balancer& operator=(const Balancer&) = delete;

  // Every few seconds. Takes the next step, if there is one.
  void Continue();

 private:
  std::vector<BalancedNode> NodesWithRooms() const;
  bool MoveReplicas(const Groups& groups);
  bool MoveLeader(Groups groups);
  void Order(const SurveyedGroup& group, const MemberMove& move);
  Status AskLeader(const LeaderMove& move);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  std::vector<BalancedNode> nodes_;          // As they were in the last round,
  ManualMoves::Moves orders_;                // and these, too.
  ManualMoves::Moves moving_;                // What it moved in that round.
  std::chrono::nanoseconds rests_until_{0};  // Unless they change.
};

}  // namespace quorate::cluster
