// Decides how a group should change its members in a cluster that may have read replicas
// (docs/decisions/0052-read-replicas-are-learners-beside-the-plan.md).
//
// PlanMembers() sees neither these nodes nor their learners, so it never counts or promotes one. Their learners
// change when it has nothing to do.
//
// Pure. The leader of each group asks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/placement/member_plan.h"

namespace quorate::cluster {

// What a group owes to read replicas that can take it.
enum class Feed : std::uint8_t {
  kNothing,
  kLearner,  // One of them is no member yet.
  kCopy,     // One is a member, and has not acknowledged anything.
};

struct GroupPlan {
  MemberPlan members;  // It may be complete whatever `feed` is.
  Feed feed = Feed::kNothing;
  // Adds a learner on a read replica. The caller decides when, because each begins a copy.
  std::optional<consensus::ConfChange> addition{};
};

// `name` is that of the group's repository. Without it, read replicas stay as they are, except in the catalog's group.
GroupPlan PlanGroup(const GroupState& group, const std::optional<std::string>& name,
                    const NodesForReplicas& nodes, const Weights& weights = {});

}  // namespace quorate::cluster
