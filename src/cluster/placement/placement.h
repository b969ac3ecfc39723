// Placement keeps the members of the groups where the nodes of the cluster are: each group that this
// node leads gets the members that PlanGroup() wants, one change at a time. It also hands the groups over to nodes that are
// fitter to lead.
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
  // All references outlive it.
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

  // Twice a second, on one thread.
  void PlaceMembers();
  // Now and then, on the same thread.
  void ForgetExpired();
  // Any thread.
  void Forget(PartitionId deleted);

  // Whether the group, which is led here, has all its members where they should be.
  bool IsComplete(PartitionId partition) const;
  // And the nodes have not changed since that was found.
  bool IsStillComplete(PartitionId partition) const;
  // The group is planned again. On the thread of PlaceMembers().
  void Reconsider(PartitionId partition);
  // What the groups that are led here and are not complete waited for in the last round, for a person.
  std::map<PartitionId, std::string> ListWaits() const;

  // Whether a read replica is copying the group, which must stay awake for that.
  bool Feeds(PartitionId partition) const;
  // So many more groups may begin that.
  int CountFreeFeeds() const;

  // The group moves one of its replicas if `node` leads it in the next minute. The order may get lost.
  void OrderMoveAt(NodeId node, PartitionId partition, const MemberMove& move);
  // The replica's node has deleted it. If it is a member of a group that is led here, another one takes its place.
  void ReplaceDeleted(PartitionId partition, ReplicaId replica);
  // Has `to` lead a group that is led here. kUnavailable: requests hold the replica, this node was chosen, or it is not led here.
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
  // False: none of them can take over.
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
  // Until then a hand-over is under way. Used on the thread of PlaceMembers().
  std::map<PartitionId, std::chrono::nanoseconds> next_attempts_;
  std::map<PartitionId, LearnerRounds>
      rounds_;                              // Of groups that are not complete. The same thread.
  std::optional<bool> is_catalog_current_;  // In this round. The same thread.

  mutable Mutex mutex_;                                     // Guards what follows.
  NodesForReplicas placed_for_ QUORATE_GUARDED_BY(mutex_);  // The next one holds for these nodes,
  NodesForReplicas meta_placed_for_ QUORATE_GUARDED_BY(mutex_);   // and for the catalog for these.
  std::set<PartitionId> complete_ QUORATE_GUARDED_BY(mutex_);     // Groups that need no change.
  std::map<PartitionId, Feed> feeds_ QUORATE_GUARDED_BY(mutex_);  // Never kNothing.
  std::map<PartitionId, OrderedMove> moves_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, std::string> waits_ QUORATE_GUARDED_BY(mutex_);
  // Until then a node counts as too small for a replica.
  std::map<std::pair<PartitionId, NodeId>, std::chrono::nanoseconds> no_room_
      QUORATE_GUARDED_BY(mutex_);
  // Replicas that their nodes have deleted.
  std::map<PartitionId, ReplicaId> deleted_ QUORATE_GUARDED_BY(mutex_);
  // The replicas that were last asked to take over groups that are still led here.
  std::map<PartitionId, ReplicaId> asked_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
