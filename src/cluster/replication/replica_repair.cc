#include "cluster/replication/replica_repair.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/planted.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "consensus/conf_state.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kTimeout(5);

}  // namespace

Status ReplicaRepair::Poll() {
  Status failure = Ok();
  for (const std::string& name : deps_.repositories.ListDamaged()) {
    const std::optional<CatalogRecord> record = deps_.catalog.Find(name);
    if (!record || record->state == CatalogRecord::State::kDeleting) {
      continue;
    }
    const Result<bool> begun = Repair(name, record->partition);
    if (begun && *begun) {
      return failure;
    }
    if (!begun) {
      failure = begun.error();
    }
    if (!begun && reported_.insert(record->partition).second) {
      deps_.env.logger.Fail("damaged replica not replaced", {{"repository", name},
                                                             {"partition", record->partition.value},
                                                             {"reason", begun.error().ToString()}});
    }
  }
  DropSetAside();
  return failure;
}

// The members are those that this replica knew of. A group that sleeps wakes when it is asked.
Result<std::vector<ReplicaRepair::Member>> ReplicaRepair::AskOthers(PartitionId partition,
                                                                    PartitionId number) {
  const log::Member stored = QUORATE_TRY(deps_.stores.logs->FindMember(number));
  const auto conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  std::vector<Member> others;
  for (const ReplicaId voter : conf.voters) {
    if (NodeOf(voter) == self()) {
      continue;
    }
    others.push_back({.replica = voter, .answer = Ask(NodeOf(voter), partition)});
  }
  return others;
}

std::optional<internal::DescribeReplicaResponse> ReplicaRepair::Ask(NodeId node,
                                                                    PartitionId partition) const {
  const Result<std::string> answer = internal::WaitForCall(
      deps_.links, node, peer::Channel::kCalls, internal::kDescribeReplica,
      EncodeFields(internal::DescribeReplicaRequest{.partition = partition}), kTimeout);
  return answer ? DecodeFields<internal::DescribeReplicaResponse>(*answer) : std::nullopt;
}

// Returns whether a copy begins. An error needs a person.
Result<bool> ReplicaRepair::Repair(const std::string& name, PartitionId partition) {
  const PartitionId number = deps_.records.StoredAs(partition);
  // A copy takes over its vote, so that must be readable.
  (void)QUORATE_TRY(deps_.stores.logs->FindReplica(number));
  const ReplicaId own = QUORATE_TRY(deps_.stores.logs->FindMember(number)).identity.replica;
  const Result<Lsn> applied = AppliedAt(partition);  // The state may be what is damaged.
  std::optional<ReplicaId> leader;
  for (const Member& other : QUORATE_TRY(AskOthers(partition, number))) {
    if (!other.answer) {
      continue;
    }
    if (other.answer->damaged && (!applied || other.answer->applied == *applied)) {
      return Error(Code::kCorruption, "another replica is damaged at the same entry");
    }
    if (other.answer->damaged && other.replica < own) {
      return false;
    }
    if (other.answer->leading) {
      leader = other.replica;
    }
  }
  if (!leader || QUORATE_PLANTED(mistakes, keep_damaged_replicas)) {
    return false;
  }
  deps_.env.logger.Warn(
      "replacing a damaged replica",
      {{"repository", name}, {"partition", partition.value}, {"from", NodeOf(*leader).value}});
  reported_.erase(partition);
  deps_.keeper.Damaged(partition, *leader);
  return true;
}

// As far as the state says. The damage may be in the log, which is not read here.
Result<Lsn> ReplicaRepair::AppliedAt(PartitionId partition) const {
  const PartitionId number = deps_.records.StoredAs(partition);
  return QUORATE_TRY(txn::Snapshot::Take(number, *deps_.stores.store)).lsn();
}

// `voters`: so many the group had when the replica was set aside.
bool ReplicaRepair::IsWholeElsewhere(PartitionId partition, std::size_t voters) {
  if (!groups_) {
    groups_ = deps_.survey.Ask();
  }
  const auto group = groups_->find(partition);
  return group != groups_->end() && group->second.voters.size() >= voters &&
         std::ranges::all_of(group->second.voters, [this, partition](NodeId node) {
           const auto answer = Ask(node, partition);
           return answer && answer->open && !answer->damaged;
         });
}

Result<bool> ReplicaRepair::IsWhole(PartitionId partition, const log::Member& set_aside) {
  const auto before = consensus::ConfState::Decode(set_aside.conf_state);
  const std::size_t voters = before ? before->voters.size() : 1;
  if (!deps_.stores.logs->FindMember(deps_.records.StoredAs(partition))) {
    return IsWholeElsewhere(partition, voters);
  }
  const std::shared_ptr<Partition> own = deps_.registry.Find(partition);
  if (own == nullptr || own->transactions().status().fenced) {
    deps_.repositories.WakeAndCampaign(partition);  // The group may sleep.
    return false;
  }
  const std::vector<Member> others =
      QUORATE_TRY(AskOthers(partition, deps_.records.StoredAs(partition)));
  return others.size() + 1 >= voters && std::ranges::all_of(others, [](const Member& other) {
           return other.answer && other.answer->open && !other.answer->damaged;
         });
}

void ReplicaRepair::DropSetAside() {
  if (deps_.records.joining_anew()) {
    return;  // The groups still count on what was set aside.
  }
  groups_.reset();
  for (const PartitionId number : deps_.records.SetAside()) {
    const PartitionId partition = LocalRecords::PartitionOf(number);
    const Result<log::Member> member = deps_.stores.logs->FindMember(number);
    if (deps_.catalog.FindName(partition) && (member || member.error().code() != Code::kNotFound)) {
      const Result<bool> whole = member ? IsWhole(partition, *member) : Result<bool>(false);
      if (!whole || !*whole) {
        continue;
      }
    }
    const Status dropped = deps_.repositories.DestroyData(number);
    if (dropped && deps_.records.DropSetAside(number)) {
      deps_.env.logger.Info("damaged replica deleted", {{"partition", partition.value}});
    }
  }
}

Result<std::string> ReplicaRepair::Describe(const std::string& request) {
  const auto call = DecodeFields<internal::DescribeReplicaRequest>(request);
  const std::optional<std::string> name =
      call ? deps_.catalog.FindName(call->partition) : std::optional<std::string>();
  if (!name) {
    return Error(Code::kNotFound, "there is no such partition");
  }
  const std::shared_ptr<Partition> open = deps_.registry.Find(call->partition);
  internal::DescribeReplicaResponse answer;
  answer.open = open != nullptr;
  if (open != nullptr) {
    const auto status = open->transactions().status();
    answer.leading = status.leading;
    answer.damaged = status.damaged;
    answer.applied = status.applied;
  } else if (deps_.repositories.IsFenced(*name)) {
    answer.damaged = true;
    answer.applied = QUORATE_TRY(AppliedAt(call->partition));
  } else {
    deps_.repositories.WakeAndCampaign(call->partition);
  }
  return EncodeFields(answer);
}

void ReplicaRepair::Register(RpcServer& rpc) {
  rpc.Handle({internal::kDescribeReplica}, Pool::kRemote,
             [this](const Call& call) { return Describe(call.request); });
}

}  // namespace quorate::cluster
