#include "cluster/replication/replica_repair.h"

#include <chrono>
#include <utility>

#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "consensus/conf_state.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kDescribeTimeout(5);

}  // namespace

Status ReplicaRepair::Poll() {
  QUORATE_TRY(QUORATE_FAULT_STATUS("cluster.repair_replicas"));
  const auto is_deleted = [this](PartitionId id) { return !deps_.catalog.FindName(id); };
  std::erase_if(reported_, is_deleted);
  std::erase_if(leaders_applied_, [&is_deleted](const auto& one) { return is_deleted(one.first); });
  Status failure = Ok();
  for (const PartitionId partition : deps_.repositories.ListDamaged()) {
    const auto named = deps_.catalog.FindNamed(partition);
    if (!named || named->second.state == CatalogRecord::State::kDeleting ||
        deps_.provisioner.IsBusy(partition)) {
      continue;
    }
    deps_.env.rest->Disturb();
    const std::string& name = named->first;
    Status repaired = Repair(name, partition);
    if (repaired) {
      continue;
    }
    if (reported_.insert(partition).second) {
      deps_.env.logger.Fail("damaged replica not replaced",
                            {{"repository", name},
                             {"partition", partition.value},
                             {"reason", repaired.error().ToString()}});
    }
    failure = std::move(repaired);
  }
  return failure;
}

std::optional<internal::DescribeReplicaResponse> AskForState(peer::Links& links, NodeId node,
                                                             PartitionId partition) {
  const Result<std::string> answer = internal::WaitForCall(
      links, node, internal::kDescribeReplica,
      EncodeFields(internal::DescribeReplicaRequest{partition}), kDescribeTimeout);
  return answer ? DecodeFields<internal::DescribeReplicaResponse>(*answer) : std::nullopt;
}

// Begins a copy, if another member can serve one now. An error needs a person.
Status ReplicaRepair::Repair(const std::string& name, PartitionId partition) {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  // A copy takes over its vote, so that must be readable.
  (void)QUORATE_TRY(deps_.stores.logs->FindReplica(storage_id));
  const log::Member stored = QUORATE_TRY(deps_.stores.logs->FindMember(storage_id));
  const auto members = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  const Result<Lsn> applied = AppliedAt(partition);  // The state may be what is damaged.
  if (applied) {
    QUORATE_TRY(deps_.records.SaveFence(storage_id, *applied));  // For `quorate recover`.
  }
  if (deps_.provisioner.AwaitsTurn(partition)) {
    return Ok();
  }

  // Two concurrent checks can stop two replicas at the same entry.
  const std::shared_ptr<Partition> open = deps_.registry.Find(partition);
  const bool suspects_entry = open == nullptr || !open->has_failed_check();

  // The members are those that this replica knew of.
  std::vector<ReplicaId> others = members.voters;
  others.insert(others.end(), members.learners.begin(), members.learners.end());
  std::erase(others, stored.identity.replica);
  std::optional<ReplicaId> source;
  bool source_is_behind = false;
  for (const ReplicaId other : others) {
    const auto answer = AskForState(deps_.links, NodeOf(other), partition);
    if (!answer) {
      continue;
    }
    if (answer->damaged && suspects_entry && (!applied || answer->applied == *applied)) {
      return Error(Code::kCorruption, "another replica is damaged at the same entry");
    }
    if (answer->damaged && other < stored.identity.replica) {
      return Ok();
    }
    // Without this replica the group may have no leader. A leader that stays behind it has another history.
    const bool stays = answer->leading && std::exchange(leaders_applied_[partition],
                                                        answer->applied) == answer->applied;
    const bool fits =
        answer->open && !answer->damaged && (!applied || answer->applied >= *applied || stays);
    if (fits && (answer->leading || !source)) {
      source = other;
      source_is_behind = applied && answer->applied < *applied;
    }
  }
  if (source && !QUORATE_INJECTED(injected_bugs, keep_damaged_replicas)) {
    deps_.env.logger.Warn(
        "replacing a damaged replica",
        {{"repository", name}, {"partition", partition.value}, {"from", NodeOf(*source).value}});
    reported_.erase(partition);
    leaders_applied_.erase(partition);
    const bool foreign = source_is_behind && deps_.comparison.HasFenced(partition);
    deps_.provisioner.Damaged(partition, *source,
                              foreign ? OldReplica::kForeign : OldReplica::kDamaged);
  }
  return Ok();
}

// As far as the state says. The damage may be in the log, which is not read here.
Result<Lsn> ReplicaRepair::AppliedAt(PartitionId partition) const {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  return QUORATE_TRY(txn::Snapshot::Take(storage_id, *deps_.stores.store)).lsn();
}

Result<std::string> ReplicaRepair::Describe(const std::string& request) {
  const auto call = DecodeFields<internal::DescribeReplicaRequest>(request);
  if (!call || !deps_.catalog.FindName(*call)) {
    return Error(Code::kNotFound, "there is no such partition");
  }
  const std::shared_ptr<Partition> open = deps_.registry.Find(*call);
  internal::DescribeReplicaResponse answer;
  answer.open = open != nullptr;
  if (open != nullptr) {
    const auto status = open->transactions().status();
    answer.leading = status.leading;
    answer.damaged = status.damaged;
    answer.applied = status.applied;
  } else if (deps_.repositories.IsFenced(*call)) {
    answer.damaged = true;
    answer.applied = QUORATE_TRY(AppliedAt(*call));
  } else {
    deps_.repositories.WakeAndCampaign(*call);
  }
  return EncodeFields(answer);
}

void ReplicaRepair::Register(RpcServer& rpc) {
  rpc.Handle({internal::kDescribeReplica}, Pool::kRemote,
             [this](const Call& call) { return Describe(call.request); });
}

}  // namespace quorate::cluster
