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
// Only if no other voter can lead, the new replica gets its vote first.
//
// Pure. The leader of each group asks; nobody plans for all.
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
    kKeeps,  // It is away, or its disk is full: it gets no further replica.
    kLeaves,
  };
  NodeId node;
  State state = State::kTakes;
  std::vector<std::string> hold{};  // NodeOptions::hold

  friend bool operator==(const ReadReplica&, const ReadReplica&) = default;
};

// In the order of ids. Nodes that were not heard of for a short while are in none of the lists: their replicas stay where
// they are.
struct NodesForReplicas {
  std::vector<NodeId> usable;   // They can take replicas. The leader's is among them, or leaves.
  std::vector<NodeId> leaving;  // They run, and should have none soon.
  std::vector<NodeId> gone;     // They were removed, or not heard of for long.
  // They run, and have replicas only if there are too few others. They stay in the meta partition.
  std::vector<NodeId> drained{};
  // Only for the catalog: nodes that are gone, but were not removed. They keep their replicas, which learn and do not
  // vote as soon as others can.
  std::vector<NodeId> absent{};
  // Some nodes are full, or in none of the lists. A group loses no vote and no needed copy on their account.
  bool others = false;
  bool silent = false;  // Some of those are away, and expected back.
  // They run, and their disks are full. They lose only surplus replicas, and those that move.
  std::vector<NodeId> full{};
  Zones zones{};
  // The only voter of the catalog, if it has one and that may lead. It gets the votes of all groups, so that the
  // other node may fail.
  NodeId sole_voter{};
  // Only for the catalog: nodes that may be switched off soon. They vote only if no other one can.
  std::vector<NodeId> retiring{};
  // Only for the catalog: one of them should vote.
  std::vector<NodeId> in_leader_zones{};
  // They are in no other list until they are removed. Only PlanGroup() looks at them.
  std::vector<ReadReplica> read_replicas{};
  std::vector<NodeId> may_return{};         // Those that are gone, but were not removed.
  std::size_t replicas = kDefaultReplicas;  // Of each repository, if there are as many nodes.
  // FindNamesakes(). Such a node takes only the votes of its former ids, unless a group would stay short of replicas.
  std::map<NodeId, std::vector<NodeId>> namesakes{};

  friend bool operator==(const NodesForReplicas&, const NodesForReplicas&) = default;
};

// One replica goes to another node, for balance.
struct MemberMove {
  NodeId from;
  NodeId to;

  friend bool operator==(const MemberMove&, const MemberMove&) = default;
};

struct GroupState {
  PartitionId partition;
  ReplicaId leader;  // Who asks.
  consensus::ConfState members{};
  Lsn last{};  // Of the leader's log.
  std::vector<consensus::PeerProgress> progress{};
  // Waits while a member is away. It has an effect only on a group with all its voters.
  std::optional<MemberMove> move{};
  std::vector<NodeId> may_lead{};  // The nodes that could take over if the leader's replica leaves.
  std::vector<ReplicaId>
      keep_up{};  // Learners that may vote without the whole log (learner_rounds.h).
  // Groups with the same one prefer the same free nodes, so that they can share their files there.
  PartitionId family{};
  std::vector<NodeId> without_room{};  // They have refused their copies a short while ago.
};

struct MemberPlan {
  // The next step; nothing if there is none now.
  std::optional<consensus::ConfChange> change{};
  // As many replicas as the cluster can have and no more, none of them where it should not be, and
  // all of them vote that should.
  bool complete = false;
  // The leader's node leaves: another voter must lead before anything else can change.
  bool hand_over = false;
  // Why a replica cannot leave now, for a person.
  std::string waits_for{};
};

// A new member is on one of the free nodes, by chance and `weights`.
MemberPlan PlanMembers(const GroupState& group, const NodesForReplicas& nodes,
                       const Weights& weights = {});

// The voter that should take over from the leader: one that runs, has the log, and is on one of these
// nodes. One that was `asked` in vain is the last choice: a fenced replica has the log, but refuses to lead.
std::optional<ReplicaId> ChooseNextLeader(const GroupState& group,
                                          const std::vector<NodeId>& may_lead,
                                          ReplicaId asked = {});

// One of `nodes`, by `salt` and `weights`. REQUIRES: there is one.
NodeId DrawNode(std::vector<NodeId> nodes, std::uint64_t salt, const Weights& weights);

// The first members of a new group that `self` creates: `count` with itself, or itself alone if the
// cluster has fewer nodes. A node that is `away` is chosen only if there is no other: the group then
// begins without it, and needs the same majority. Members are spread evenly over the zones, and one is among
// `in_leader_zones` if possible.
std::vector<ReplicaId> ChooseFirstMembers(std::size_t count, NodeId self,
                                          std::vector<NodeId> others, std::vector<NodeId> away,
                                          std::uint64_t salt, const Zones& zones = {},
                                          const Weights& weights = {},
                                          const std::vector<NodeId>& in_leader_zones = {});

}  // namespace quorate::cluster
