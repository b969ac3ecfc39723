#include "cluster/placement/group_plan.h"

#include <algorithm>
#include <set>
#include <vector>

#include "access/names.h"
#include "base/check.h"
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

// Raft commits any change that a leader proposes, so a wrong plan would cost a group its majority or its data.
void CheckChange(const GroupState& group, const consensus::ConfChange& change) {
  using Kind = consensus::ConfChangeKind;
  QUORATE_CHECK(!group.members.joint());
  std::set<ReplicaId> voters(group.members.voters.begin(), group.members.voters.end());
  for (const consensus::ConfChange::Single& step : change.changes) {
    // A new replica has no data, so it must learn before it votes.
    QUORATE_CHECK(step.kind == Kind::kAddLearner || group.members.Contains(step.replica));
    QUORATE_CHECK(std::ranges::count(change.changes, step.replica,
                                     &consensus::ConfChange::Single::replica) == 1);
    if (step.kind == Kind::kAddVoter) {
      voters.insert(step.replica);
    } else {
      voters.erase(step.replica);
    }
  }
  QUORATE_CHECK(!voters.empty());
}

}  // namespace

GroupPlan PlanGroup(const GroupState& group, const std::optional<std::string>& name,
                    const NodesForReplicas& nodes, const Weights& weights) {
  GroupPlan plan{.members = PlanFullNodes(group, nodes, weights)};
  if (plan.members.change) {
    CheckChange(group, *plan.members.change);
  }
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
