// Decides how a group should change its members, given the nodes of the cluster.
//
//   one node      one voter
//   two nodes     one voter and one learner: two voters would stop as soon as either is lost
//   three nodes   three voters. They are learners first, and vote once they have the log
//
// A cluster that keeps five replicas goes on in the same way: four nodes have three voters and a learner, and five have five
// voters. Two votes come or go in one change.
//
// The meta partition has a member on every node: up to five vote, the others learn. Its votes avoid drained nodes, and
// are spread so that no zone has most of them.
//
// A replica on a node that is gone is replaced in one change with the vote of the new one. If no other
// node is free it stays, as a learner if one has taken its vote. Only the removal of a node, or a lower number of replicas, makes a group
// smaller. A leader that misses half of its voters or more plans nothing, because it may be the one that is cut off.
//
// A leader cannot remove itself, so it hands over before its replica is replaced. The number of voters then stays odd.
// The new replica gets its vote first only if no other voter can lead.
//
// The functions are pure. The leader of each group calls them, and no node plans for all groups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/common/replica_count.h"
#include "cluster/liveness/node_capacity.h"
#include "consensus/conf_state.h"
#include "consensus/raw_node.h"

namespace quorate::cluster {

using Zones = std::map<NodeId, std::string>;  // A node without a zone has the name "".

struct ReadReplica {
  enum class State : std::uint8_t {
    kTakes,
    kKeeps,  // The node is away, or its disk is full, so it gets no further replica.
    kLeaves,
  };
  NodeId node;
  State state = State::kTakes;
  std::vector<std::string> hold{};  // See NodeOptions::hold.

  friend bool operator==(const ReadReplica&, const ReadReplica&) = default;
};

// Sorts the nodes by their role for replicas. Each list is in the order of node ids. Nodes that
// have been silent for a short while are in none of the lists, and their replicas stay where they
// are.
struct NodesForReplicas {
  // The nodes that can take replicas. The leader's node is among them, unless it is leaving.
  std::vector<NodeId> usable;
  std::vector<NodeId> leaving;  // The nodes that run, and should soon have no replicas.
  std::vector<NodeId> gone;     // The nodes that were removed, or have long been silent.
  // The nodes that run, but have replicas only if there are too few other nodes. They stay in the
  // meta partition.
  std::vector<NodeId> drained{};
  // The nodes that are gone, but were not removed. This list is used only for the catalog. The
  // nodes keep their replicas, which become learners as soon as other nodes can vote.
  std::vector<NodeId> absent{};
  // True if some nodes are full, or in none of the lists. A group loses no vote and no needed copy
  // on their account.
  bool others = false;
  // True if some of the nodes that `others` stands for are away and expected back.
  bool silent = false;
  // The nodes that run with full disks. They lose only surplus replicas, and replicas that move.
  std::vector<NodeId> full{};
  Zones zones{};
  // The only voter of the catalog, if the catalog has one voter and that node may lead. It gets the
  // votes of all groups, so that the other node may fail.
  NodeId sole_voter{};
  // The nodes that may be switched off soon. This list is used only for the catalog. They vote only
  // if no other node can.
  std::vector<NodeId> retiring{};
  // The nodes in the leader zones, of which one should vote. This list is used only for the
  // catalog.
  std::vector<NodeId> in_leader_zones{};
  // The read replicas. They are in no other list until they are removed. Only PlanGroup() looks at
  // them.
  std::vector<ReadReplica> read_replicas{};
  std::vector<NodeId> may_return{};  // The nodes that are gone, but were not removed.
  // The number of replicas of each repository, if the cluster has as many nodes.
  std::size_t replicas = kDefaultReplicas;
  // The result of FindNamesakes(). A node in this map takes only the votes of its former ids,
  // unless a group would stay short of replicas.
  std::map<NodeId, std::vector<NodeId>> namesakes{};

  friend bool operator==(const NodesForReplicas&, const NodesForReplicas&) = default;
};

// Describes the move of one replica to another node, for balance.
struct MemberMove {
  NodeId from;
  NodeId to;

  friend bool operator==(const MemberMove&, const MemberMove&) = default;
};

struct GroupState {
  PartitionId partition;
  ReplicaId leader;  // The leader, which asks for the plan.
  consensus::ConfState members{};
  Lsn last{};  // The last entry of the leader's log.
  std::vector<consensus::PeerProgress> progress{};
  // The ordered move. It waits while a member is away, and affects only a group that has all its
  // voters.
  std::optional<MemberMove> move{};
  std::vector<NodeId> may_lead{};  // The nodes that could take over if the leader's replica leaves.
  std::vector<ReplicaId>
      keep_up{};  // Learners that may vote without the whole log (learner_rounds.h).
  // Groups of the same family prefer the same free nodes, so that they can share their files there.
  PartitionId family{};
  // The nodes that have recently refused a copy for lack of space.
  std::vector<NodeId> without_room{};
};

struct MemberPlan {
  // The next step, or `nullopt` if there is none now.
  std::optional<consensus::ConfChange> change{};
  // True if the group has exactly as many replicas as the cluster can have, none of them is on a
  // node where it should not be, and all that should vote do so.
  bool complete = false;
  // True if the leader's node is leaving, so that another voter must lead before any other change.
  bool hand_over = false;
  // Explains to an administrator why a replica cannot leave now.
  std::string waits_for{};
};

// Plans the next change of a group. A new member goes to one of the free nodes, which is drawn at
// random according to `weights`.
MemberPlan PlanMembers(const GroupState& group, const NodesForReplicas& nodes,
                       const Weights& weights = {});

// Returns the voter that should take over from the leader: one that runs, has the log, and is on a
// node in `may_lead`. The voter that was `asked` in vain is the last choice, because a fenced
// replica has the log but refuses to lead.
std::optional<ReplicaId> ChooseNextLeader(const GroupState& group,
                                          const std::vector<NodeId>& may_lead,
                                          ReplicaId asked = {});

// Draws one of `nodes`, according to `salt` and `weights`.
// REQUIRES: `nodes` is not empty.
NodeId DrawNode(std::vector<NodeId> nodes, std::uint64_t salt, const Weights& weights);

// Returns the first members of a new group that `self` creates: `count` members including `self`,
// or `self` alone if the cluster has fewer nodes. A node that is `away` is chosen only if there is
// no other: the group then begins without it, and needs the same majority. Members are spread
// evenly over the zones, and one is among `in_leader_zones` if possible.
std::vector<ReplicaId> ChooseFirstMembers(std::size_t count, NodeId self,
                                          std::vector<NodeId> others, std::vector<NodeId> away,
                                          std::uint64_t salt, const Zones& zones = {},
                                          const Weights& weights = {},
                                          const std::vector<NodeId>& in_leader_zones = {});

}  // namespace quorate::cluster
