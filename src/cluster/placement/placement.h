// Placement keeps the members of the groups where the nodes of the cluster are: each group that this
// node leads gets the members that MemberPlan wants, one change at a time.
//
// A partition that nobody uses has no group running. When the nodes change, those whose members no longer
// fit are opened, a few at a time.
//
// Safe from any thread. Everything except CountReplicas() blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/liveness/node_health.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/placement/balance_plan.h"
#include "cluster/placement/manual_moves.h"
#include "cluster/placement/member_plan.h"
#include "cluster/placement/replica_release.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class Placement {
 public:
  // All references outlive it.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    NodeTable& nodes;
    txn::TransactionManager& meta;
    Repositories& repositories;
    const GroupSurvey& survey;
    const NodeHealth& health;
    const NodeCapacity& rooms;
    ManualMoves& orders;
    const ReplicaRelease& release;
    peer::Links& links;
    std::chrono::milliseconds replace_after;  // NodeOptions
  };

  explicit Placement(const Deps& deps) : deps_(deps) {}

  Placement(const Placement&) = delete;
  Placement& operator=(const Placement&) = delete;

  // Twice a second, on one thread.
  void PlaceMembers();
  // Now and then, on one thread. Opens partitions that need a change of members, and ends the removal of
  // nodes that have no replica left.
  void FollowNodes();

  // Whether the group, which is led here, has all its members where they should be.
  bool IsComplete(PartitionId partition) const;
  // And the nodes have not changed since that was found.
  bool IsStillComplete(PartitionId partition) const;

  // For Balancer. The group moves one of its replicas if this node leads it in the next minute.
  void MoveReplica(PartitionId partition, const MemberMove& move);
  // The replica's node has deleted it. If it is a member of a group that is led here, another one takes its place.
  void ReplaceDeleted(PartitionId partition, ReplicaId replica);
  // Has `to` lead a group that is led here. kUnavailable: a large push is arriving, or it is not led here.
  Status MoveLeader(PartitionId partition, NodeId to);
  // Those that run and can take replicas.
  std::vector<BalancedNode> NodesToBalance() const;

  // As Node has them.
  Status RemoveNode(NodeId node);
  Status KeepNode(NodeId node);
  Status Drain(NodeId node);
  Status EndDrain(NodeId node);
  Status Replace(NodeId node);
  Status OrderMove(PartitionId partition, const MemberMove& move);
  Result<NodeLoad> DescribeLoad(NodeId node) const;
  // Of this node that are members of their groups. Those of closed partitions count, too.
  std::size_t CountReplicas(bool with_meta) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  struct OrderedMove {
    MemberMove move;
    std::chrono::nanoseconds until;
  };

  // Those that were not heard of for a short while.
  enum class Silent : std::uint8_t { kLeftOut, kUsable };
  NodesForReplicas Nodes(Silent silent_ones) const;
  std::optional<std::chrono::nanoseconds> FullFor(NodeId node) const;
  bool HasEnoughOthers() const;
  NodesForReplicas NodesForMeta(NodesForReplicas nodes) const;
  std::optional<MemberMove> FindMove(PartitionId partition);
  bool IsAlive(NodeId node) const { return node == self() || deps_.links.IsAlive(node); }
  Result<NodeRecord> FindNode(NodeId node) const;
  Status CheckMove(const SurveyedGroup& group, const MemberMove& move) const;
  Status CheckTarget(const SurveyedGroup& group, NodeId to) const;
  Status CheckNoOtherIsAway(NodeId leaving) const;
  std::size_t CountFree(NodeId without) const;
  std::vector<NodeId> NodesThatMayLead() const;
  // False: none of them can take over.
  static bool HandOver(Partition& partition, const std::vector<NodeId>& may_lead);
  std::optional<consensus::ConfChange> DropDeleted(PartitionId partition,
                                                   const consensus::ConfState& members);
  void PlaceMembersOf(Partition& partition, const NodesForReplicas& nodes,
                      const NodeRoomMap& rooms);
  bool MayNeedChange(PartitionId partition, const NodesForReplicas& nodes) const;
  void OpenClosed(const NodesForReplicas& nodes);
  bool HasMemberOfMeta(NodeId node) const;
  bool IsEmpty(NodeId node) const;
  void FinishLeaving(const NodesForReplicas& nodes);
  void TakeBack();
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  std::atomic<bool> led_{true};

  mutable Mutex mutex_;                                     // Guards what follows.
  NodesForReplicas placed_for_ QUORATE_GUARDED_BY(mutex_);  // The next one holds for these nodes,
  NodesForReplicas meta_placed_for_ QUORATE_GUARDED_BY(mutex_);  // and for the directory for these.
  std::set<PartitionId> complete_ QUORATE_GUARDED_BY(mutex_);    // Groups that need no change.
  NodesForReplicas opened_for_ QUORATE_GUARDED_BY(mutex_);       // And the next two for these.
  std::string opened_up_to_
      QUORATE_GUARDED_BY(mutex_);  // Closed partitions were looked at in the order of names.
  bool opened_all_ QUORATE_GUARDED_BY(mutex_) = false;
  std::map<PartitionId, OrderedMove> moves_ QUORATE_GUARDED_BY(mutex_);
  std::set<NodeId> emptied_ QUORATE_GUARDED_BY(mutex_);  // They leave, and have only the directory.
  // Replicas that their nodes have deleted.
  std::map<PartitionId, ReplicaId> deleted_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
