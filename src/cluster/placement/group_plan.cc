#include "cluster/placement/group_plan.h"

#include <algorithm>
#include <vector>

#include "access/names.h"
#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

// Only a recovery gives a vote to a read replica. It passes the vote on like a node that leaves, but stays as a learner.
MemberPlan PlanFullNodes(GroupState group, NodesForReplicas nodes, const Weights& weights) {
  const auto only_reads = [&nodes](ReplicaId replica) {
    return std::ranges::count(nodes.read_replicas, NodeOf(replica), &ReadReplica::node) > 0;
  };
  std::erase_if(group.members.learners, only_reads);
  for (const ReplicaId voter : group.members.voters) {
    if (only_reads(voter)) {
      nodes.leaving.push_back(NodeOf(voter));
    }
  }
  MemberPlan plan = PlanMembers(group, nodes, weights);
  if (plan.change) {
    for (consensus::ConfChange::Single& step : plan.change->changes) {
      step.kind = only_reads(step.replica) ? consensus::ConfChangeKind::kAddLearner : step.kind;
    }
  }
  return plan;
}

bool ShouldHold(const ReadReplica& reader, const std::optional<std::string>& name) {
  if (reader.state == ReadReplica::State::kLeaves) {
    return false;
  }
  if (!name || reader.hold.empty()) {
    return true;
  }
  return std::ranges::any_of(reader.hold, [&present = *name](const std::string& scope) {
    return access::Covers(scope, present);
  });
}

bool HasAcknowledgedNothing(const GroupState& group, ReplicaId learner) {
  const auto peer = std::ranges::find(group.progress, learner, &consensus::PeerProgress::id);
  return peer != group.progress.end() && peer->matched == Lsn{};
}

void PlanReadReplica(const GroupState& group, const ReadReplica& reader, bool holds,
                     GroupPlan& plan) {
  using Kind = consensus::ConfChangeKind;
  const auto learner = std::ranges::find(group.members.learners, reader.node, NodeOf);
  const bool learns = learner != group.members.learners.end();
  const bool takes = holds && reader.state == ReadReplica::State::kTakes;
  if (learns && !holds) {
    plan.members = {
        .change = consensus::ConfChange{.changes = {{Kind::kRemove, *learner}}, .context = {}}};
  } else if (learns && takes && HasAcknowledgedNothing(group, *learner)) {
    plan.feed = Feed::kCopy;
  } else if (!learns && takes &&
             std::ranges::count(group.members.voters, reader.node, NodeOf) == 0) {
    plan.feed = std::max(plan.feed, Feed::kLearner);
    plan.addition = consensus::ConfChange{
        .changes = {{Kind::kAddLearner, NewReplicaId(reader.node, group.last.Next())}},
        .context = {}};
  }
}

}  // namespace

GroupPlan PlanGroup(const GroupState& group, const std::optional<std::string>& name,
                    const NodesForReplicas& nodes, const Weights& weights) {
  GroupPlan plan{.members = PlanFullNodes(group, nodes, weights)};
  if (plan.members.change || plan.members.hand_over || group.members.joint() ||
      (!name && group.partition != kMetaPartition)) {
    return plan;
  }
  for (const ReadReplica& reader : nodes.read_replicas) {
    PlanReadReplica(group, reader, ShouldHold(reader, name), plan);
  }
  return plan;
}

}  // namespace quorate::cluster
