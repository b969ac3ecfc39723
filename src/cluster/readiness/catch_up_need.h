// Decides what a node that has started still owes to one group, before another node may stop. Pure.
//
// A node owes nothing to a group that only moves a replica to it. It replaces a lost voter only if it is new, or has that
// voter's name. Otherwise one lost node would keep all others waiting after their next start. For the same reason, only a
// new node waits for a group without a majority, and only if the return of silent voters would let it take its vote.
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
  bool is_new = false;       // It has not caught up since it joined.
  std::set<NodeId> alive{};  // With itself.
  std::set<NodeId> read_replicas{};
  std::set<NodeId> replaces{};  // The lost nodes whose votes it is here to take.
  std::set<NodeId> full{};      // They work, and keep their votes, but take no more.
  std::size_t places = 1;       // The nodes that can take a vote now, with itself.
  std::size_t replicas = kDefaultReplicas;
};

enum class CatchUpNeed : std::uint8_t {
  kNone,
  kEntries,  // Its replica must have what the group has committed.
  kMembers,  // The members of the group must change first.
};

CatchUpNeed FindCatchUpNeed(const SurveyedGroup& group, const StartedNode& node);

}  // namespace quorate::cluster
