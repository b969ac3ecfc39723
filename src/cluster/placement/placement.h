// Placement adapts the members of the groups to the nodes of the cluster: each group that this node
// leads gets the members that PlanGroup() wants, one change at a time. It also hands the groups
// over to nodes that are fitter to lead.
//
// Safe from any thread. Every call may block.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/placement/chosen_leaders.h"
#include "cluster/placement/departures.h"
#include "cluster/placement/group_plan.h"
#include "cluster/placement/learner_rounds.h"
#include "cluster/placement/node_roles.h"
#include "cluster/placement/replica_release.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class Placement {
 public:
  // The referenced objects must outlive the Placement.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const Descriptors& descriptors;
    const NodeTable& nodes;
    txn::TransactionManager& meta;
    Repositories& repositories;
    const NodeRoles& roles;
    const Departures& departures;
    const NodeHealth& health;
    const NodeCapacity& capacity;
    ReplicaRelease& release;
    const ChosenLeaders& chosen;
    peer::Links& links;
  };

  explicit Placement(const Deps& deps) : deps_(deps) {}

  Placement(const Placement&) = delete;
  Placement& operator=(const Placement&) = delete;

  // Must be called twice a second, on one thread.
  void PlaceMembers();
  // Must be called periodically, on the thread of PlaceMembers().
  void ForgetExpired();
  // Forgets a deleted repository. Safe from any thread.
  void Forget(PartitionId deleted);

  // Returns whether a group that this node leads has all its members where they should be.
  bool IsComplete(PartitionId partition) const;
  // Returns whether the group is complete, and the nodes have not changed since that was found.
  bool IsStillComplete(PartitionId partition) const;
  // Has the group planned again. Must be called on the thread of PlaceMembers().
  void Reconsider(PartitionId partition);
  // Returns what each incomplete group that this node leads waited for in the last round, as text
  // for an administrator.
  std::map<PartitionId, std::string> ListWaits() const;

  // Returns whether a read replica is copying the group, which must stay awake for the copy.
  bool Feeds(PartitionId partition) const;
  // Returns the number of copies to read replicas that may still start.
  int CountFreeCopySlots() const;

  // Orders `node` to move one replica of the group, if that node leads the group within the next
  // minute. The order may get lost.
  void OrderMoveAt(NodeId node, PartitionId partition, const MemberMove& move);
  // Reports that the replica's node has deleted it. If the replica is a member of a group that this
  // node leads, another replica takes its place.
  void ReplaceDeleted(PartitionId partition, ReplicaId replica);
  // Transfers the leadership of a group from this node to `to`. Returns kUnavailable if requests
  // hold the replica, if this node is the chosen leader, or if this node does not lead the group.
  Status MoveLeader(PartitionId partition, NodeId to);

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  struct OrderedMove {
    MemberMove move;
    std::chrono::nanoseconds until;
  };

  NodesForReplicas NodesForMeta(NodesForReplicas nodes) const;
  void MoveReplica(PartitionId partition, const MemberMove& move);
  std::optional<MemberMove> FindMove(PartitionId partition);
  // Returns false if none of the successors can take over.
  bool HandOver(Partition& partition, const NodeRoles::Successors& successors);
  Status HandOverToLeave(Partition& partition, const GroupState& group,
                         const std::vector<NodeId>& usable);
  std::optional<ReplicaId> ChooseSuccessor(const GroupState& group,
                                           const NodeRoles::Successors& successors);
  std::optional<consensus::ConfChange> DropDeleted(PartitionId partition,
                                                   const consensus::ConfState& members);
  // Returns whether a change is under way.
  bool PlaceMembersOf(Partition& partition, const NodesForReplicas& nodes,
                      const std::vector<NodeId>& may_lead, const NodeSpaceMap& rooms);
  void NoteNoRoom(PartitionId partition, NodeId node);
  std::vector<NodeId> ListWithoutRoom(PartitionId partition) const;
  PartitionId FindFamilyToFollow(PartitionId partition) const;
  std::map<NodeId, std::uint64_t> FindSharedBytes(PartitionId partition) const;
  // Returns what the group waits for.
  std::string TakeStep(Partition& partition, const GroupState& group, const MemberPlan& plan,
                       const NodesForReplicas& nodes);
  void NoteWait(PartitionId partition, std::string wait);
  bool IsReplicaCountCurrent(const GroupState& group, const NodesForReplicas& nodes);
  bool NeedsPlacing(PartitionId partition) const;
  MemberPlan NotePlan(PartitionId partition, const GroupPlan& plan);
  void ForgetClosedFeeds();
  void AwaitSuccessor(PartitionId partition, std::chrono::nanoseconds at_least);
  void LogFitness(Fitness fitness);
  bool IsUnfinishedFork(PartitionId partition) const;

  const Deps deps_;
  std::atomic<bool> led_{true};
  // For each group, the time until which a hand-over is under way. Used on the thread of
  // PlaceMembers().
  std::map<PartitionId, std::chrono::nanoseconds> next_attempts_;
  // The learner rounds of incomplete groups. Used on the thread of PlaceMembers().
  std::map<PartitionId, LearnerRounds> rounds_;
  // Caches for one round whether this node's catalog is current. Used on the thread of
  // PlaceMembers().
  std::optional<bool> is_catalog_current_;

  mutable Mutex mutex_;  // Guards the members below.
  // The nodes for which complete_ is valid.
  NodesForReplicas placed_for_ QUORATE_GUARDED_BY(mutex_);
  // The nodes for which the catalog's entry in complete_ is valid.
  NodesForReplicas meta_placed_for_ QUORATE_GUARDED_BY(mutex_);
  std::set<PartitionId> complete_ QUORATE_GUARDED_BY(mutex_);  // The groups that need no change.
  // No value in this map is kNothing.
  std::map<PartitionId, Feed> feeds_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, OrderedMove> moves_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::string> waits_ QUORATE_GUARDED_BY(mutex_);
  // The time until which a node counts as too small for a partition's replica.
  std::map<std::pair<PartitionId, NodeId>, std::chrono::nanoseconds> no_room_
      QUORATE_GUARDED_BY(mutex_);
  // Replicas that their nodes have deleted.
  std::map<PartitionId, ReplicaId> deleted_ QUORATE_GUARDED_BY(mutex_);
  // The replicas that were last asked to take over groups that are still led here.
  std::map<PartitionId, ReplicaId> asked_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
