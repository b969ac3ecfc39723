#include "cluster/liveness/rollback_fencing.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "cluster/common/replica_ids.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/rpc/wait_for_call.h"
#include "consensus/conf_state.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kFenceTimeout(5);

constexpr std::string_view kVotesAnswer = "votes";
constexpr std::string_view kLearnsAnswer = "learns";

// Also those of a change that is under way.
Result<std::vector<ReplicaId>> DecodeAllVoters(const log::Member& member) {
  const auto members = QUORATE_TRY(consensus::ConfState::Decode(member.conf_state));
  std::set<ReplicaId> voters(members.voters.begin(), members.voters.end());
  voters.insert(members.voters_outgoing.begin(), members.voters_outgoing.end());
  return std::vector(voters.begin(), voters.end());
}

}  // namespace

Error ExplainFencedLearner(NodeId node) {
  return Error(
      Code::kCorruption,
      fmt::format(
          "the voters have gone back to older data, and refuse node {0}, which may have changes "
          "that they lack. To use its data, stop all nodes and run `quorate recover summary`, "
          "`plan` and `apply` with this one. To give its data up, run `quorate cluster remove-node "
          "{0}` on a voter, and let it join with an empty data directory",
          node.value));
}

bool RollbackFencing::Stands(NodeId reporter, bool serves) {
  const Result<std::vector<NodeId>> voters = ReadCatalogVoters();
  // A sole voter may be a copy from before the cluster grew, whose pushes the present voters would drop.
  if (!voters || std::ranges::count(*voters, reporter) > 0 ||
      (!serves && *voters == std::vector{self()})) {
    return true;
  }
  // This node's data is old, so only the other one knows whether it has a vote by now.
  std::vector<NodeId> accepting = deps_.rollback.Dispute(reporter);
  const std::size_t others = accepting.size();
  accepting.push_back(self());
  const Result<std::string> answer = internal::WaitForCall(
      deps_.links, reporter, internal::kFenceLearner, EncodeFields(accepting), kFenceTimeout);
  if (answer && *answer == kVotesAnswer) {
    return true;
  }
  // A learner that is fenced ends its process before it answers.
  NoteRefused(reporter);
  deps_.rollback.Weighed(reporter, answer ? std::optional(others) : std::nullopt);
  return false;
}

void RollbackFencing::NoteRefused(NodeId reporter) {
  const MutexLock lock(mutex_);
  if (refused_.insert(reporter).second) {
    deps_.env.logger.Warn("learner refused: it knows of newer data than this node has",
                          {{"node", reporter.value}});
    deps_.events.Add(fmt::format(
        "refused node {}, which knows of newer data than this one has. Its log says what to do",
        reporter.value));
  }
}

Result<std::string> RollbackFencing::Answer(const std::string& request) {
  const auto accepting = DecodeFields<std::vector<NodeId>>(request);
  if (!accepting) {
    return MalformedCall(internal::kFenceLearner);
  }
  if (QUORATE_TRY(HasVote())) {
    return std::string(kVotesAnswer);
  }
  const std::vector<NodeId> voters = QUORATE_TRY(ReadCatalogVoters());
  std::vector<NodeId> silent = voters;
  std::erase_if(silent, [&](NodeId node) { return std::ranges::count(*accepting, node) > 0; });
  // A running voter will report the rollback too, or accept the caller. The caller then asks again.
  if (2 * silent.size() >= voters.size() ||
      std::ranges::any_of(silent, [this](NodeId node) { return deps_.links.Reaches(node); })) {
    return std::string(kLearnsAnswer);
  }
  // The voters' writes will pass the numbers that this node has heard, so it would not report the
  // rollback at a later start.
  QUORATE_TRY(deps_.records.SaveFencedLearner());
  deps_.options.on_fatal(ExplainFencedLearner(self()));
  return std::string(kLearnsAnswer);
}

Result<std::vector<NodeId>> RollbackFencing::ReadCatalogVoters() const {
  const log::Member member =
      QUORATE_TRY(deps_.stores.logs->FindMember(deps_.records.StoredAs(kMetaPartition)));
  return NodesOf(QUORATE_TRY(DecodeAllVoters(member)));
}

Result<bool> RollbackFencing::HasVote() const {
  for (const StorageId storage_id : QUORATE_TRY(deps_.stores.logs->StorageIds())) {
    if (deps_.records.StoredAs(PartitionOf(storage_id)) != storage_id) {
      continue;
    }
    const log::Member member = QUORATE_TRY(deps_.stores.logs->FindMember(storage_id));
    const std::vector<ReplicaId> voters = QUORATE_TRY(DecodeAllVoters(member));
    if (std::ranges::count(voters, member.identity.replica) > 0) {
      return true;
    }
  }
  return false;
}

}  // namespace quorate::cluster
