// Decides how a group should change its members in a cluster that may have read replicas
// (docs/decisions/0052-read-replicas-are-learners-beside-the-plan.md).
//
// PlanMembers() sees neither these nodes nor their learners, so it never counts or promotes one.
// Their learners change when PlanMembers() has nothing to do.
//
// The function is pure. The leader of each group calls it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/placement/member_plan.h"

namespace quorate::cluster {

// Describes what a group still has to do for the read replicas that can take it.
enum class Feed : std::uint8_t {
  kNothing,
  kLearner,  // One of the read replicas is not a member yet.
  kCopy,     // A read replica is a member, and has not acknowledged any entry.
};

struct GroupPlan {
  MemberPlan members;  // This plan may be complete regardless of `feed`.
  Feed feed = Feed::kNothing;
  // A change that adds a learner on a read replica. The caller decides when to make it, because
  // each such change begins a copy.
  std::optional<consensus::ConfChange> addition{};
};

// `name` is the name of the group's repository. Without a name, read replicas stay as they are,
// except in the catalog's group.
GroupPlan PlanGroup(const GroupState& group, const std::optional<std::string>& name,
                    const NodesForReplicas& nodes, const Weights& weights = {});

}  // namespace quorate::cluster
