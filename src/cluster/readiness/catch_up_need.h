// FindCatchUpNeed() decides what a node that has started must still catch up on in one group,
// before another node may stop. It is a pure function.
//
// A node does not wait for a group that only moves a replica to it. It waits to replace a lost
// voter only if it is new, or has that voter's name. Otherwise one lost node would keep all others
// waiting after their next start. For the same reason, only a new node waits for a group without a
// majority, and only if the return of silent voters would let it take its vote.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

#include "base/ids.h"
#include "cluster/common/replica_count.h"
#include "cluster/partition/group_survey.h"

namespace quorate::cluster {

struct StartedNode {
  NodeId self;
  bool is_new = false;       // True if the node has not caught up since it joined.
  std::set<NodeId> alive{};  // The nodes that are alive, including this one.
  std::set<NodeId> read_replicas{};
  std::set<NodeId> replaces{};  // The lost nodes whose votes this node is meant to take.
  // The nodes with a full disk. They work and keep their votes, but take no more.
  std::set<NodeId> full{};
  std::size_t places = 1;  // The number of nodes that can take a vote now, including this one.
  std::size_t replicas = kDefaultReplicas;
};

enum class CatchUpNeed : std::uint8_t {
  kNone,
  kEntries,  // The node's replica must have the entries that the group has committed.
  kMembers,  // The members of the group must change first.
};

CatchUpNeed FindCatchUpNeed(const SurveyedGroup& group, const StartedNode& node);

}  // namespace quorate::cluster
