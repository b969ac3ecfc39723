#include "cluster/repositories/group_deletion.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/fault_point.h"
#include "base/field_error.h"
#include "cluster/repositories/open_now.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"
#include "consensus/conf_state.h"
#include "env/wait.h"
#include "proto/cluster.pb.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kLeaderTimeout(4);  // Enough for an election.
constexpr std::chrono::seconds kMetaTimeout(10);
constexpr std::chrono::seconds kCallTimeout(30);
constexpr int kDeletionAttempts = 20;

Status CommitDeletion(txn::TransactionManager& group) {
  QUORATE_TRY(internal::WaitUntilCurrent(group, kLeaderTimeout));
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    // Reading HEAD makes a creation between the snapshot and the commit a lost race.
    if (QUORATE_TRY(transaction.FindHead(kFirstRepository))) {
      QUORATE_TRY(transaction.StageRepositoryDelete(kFirstRepository));
    } else if (QUORATE_TRY(transaction.FindKey(kRemovedKey))) {
      return transaction.Abort();
    }
    return transaction.StageKey(std::string(kRemovedKey), std::nullopt, "deleted");
  };
  return txn::StatusOf(txn::RunTransaction(
      group,
      {.isolation = txn::Isolation::kSerializable, .is_tentative = true, .awaits_apply = false},
      stage));
}

}  // namespace

void GroupDeletion::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::PartitionRequest>(
      internal::kDeleteInGroup, Pool::kRemote,
      [this](const auto& request, NodeId) -> Result<std::string> {
        proto::DeleteResponse response;
        response.set_has_replica(QUORATE_TRY(CommitHere(PartitionId{request.partition()})));
        return response.SerializeAsString();
      });
}

void GroupDeletion::Delete(std::string name, PartitionId partition,
                           WithoutMajority without_majority, Callback<Status> done) {
  const TaskGroup::Ticket ticket =
      deps_.rpc.tasks().Enter();  // Before the check, so that a stop waits for the task.
  if (!deps_.rpc.is_open()) {
    deps_.env.core.Post(
        [done = std::move(done)]() mutable { std::move(done)(internal::Stopping()); });
    return;
  }
  deps_.rpc.tasks().Post(deps_.env.remote, [this, name = std::move(name), partition,
                                            without_majority, done = std::move(done)]() mutable {
    deps_.rpc.tasks().Post(deps_.env.core, [deleted = DeleteNow(name, partition, without_majority),
                                            done = std::move(done)]() mutable {
      std::move(done)(std::move(deleted));
    });
  });
}

Status GroupDeletion::DeleteNow(const std::string& name, PartitionId meant,
                                WithoutMajority without_majority) {
  // Without the catalog the name could not be freed.
  QUORATE_TRY(internal::WaitUntilCurrent(deps_.meta, kMetaTimeout));
  const std::optional<CatalogRecord> current = deps_.catalog.Find(meant);
  if (!current) {
    return internal::NoSuch(name);
  }
  if (deps_.catalog.FindName(meant).value_or(name) != name) {
    return internal::RenamedMeanwhile(name);
  }
  Status committed =
      current->state == CatalogRecord::State::kDeleting ? Ok() : Commit(current->partition);
  // Another deletion has closed the replicas under this one.
  if (!committed && internal::WaitUntilCurrent(deps_.meta, kMetaTimeout)) {
    if (const auto now = deps_.catalog.Find(meant);
        !now || now->state == CatalogRecord::State::kDeleting) {
      committed = Ok();
    }
  }
  if (!committed && without_majority == WithoutMajority::kRefuse) {
    return FieldError(
        "force",
        fmt::format("most replicas of {} do not confirm the deletion ({}). Start their "
                    "nodes. If they are lost for good, "
                    "an administrator can add \"force\": replicas that are only cut off "
                    "then accept pushes which are lost",
                    name, committed.error().message()),
        committed.error().code() == Code::kOutcomeUnknown ? Code::kOutcomeUnknown
                                                          : Code::kUnavailable);
  }
  if (!committed) {
    deps_.env.logger.Warn("deletion forced",
                          {{"repository", name}, {"reason", committed.error().ToString()}});
  }
  QUORATE_FAULT("cluster.delete_after_entry");
  const Status freed = FreeName(name, current->partition);
  return freed ? Ok()
               : Status(Error(
                     Code::kOutcomeUnknown,
                     fmt::format("{} accepts no more pushes, but its name may not be free yet: {}",
                                 name, freed.error().message())));
}

// Ok, too, if no node has a replica.
Status GroupDeletion::Commit(PartitionId partition) {
  std::vector<NodeId> nodes;
  for (const auto& [node, record] : deps_.nodes.List()) {
    // A read replica takes no push without the voters, so its absence is no failure.
    if (record.state != NodeRecord::State::kRemoved &&
        (!record.is_read_replica() || node == deps_.self || deps_.links.Reaches(node))) {
      nodes.insert(node == deps_.self ? nodes.begin() : nodes.end(), node);
    }
  }
  Status failure = Ok();
  for (const NodeId node : nodes) {
    const Result<bool> committed = CommitAt(node, partition);
    if (committed && *committed) {
      return Ok();
    }
    if (!committed && (failure || committed.error().code() == Code::kOutcomeUnknown)) {
      failure = committed.error();
    }
  }
  return failure;
}

// False: the node has no replica.
Result<bool> GroupDeletion::CommitAt(NodeId node, PartitionId partition) {
  if (node == deps_.self) {
    return CommitHere(partition);
  }
  if (!deps_.links.Reaches(node)) {
    return Error(Code::kUnavailable, fmt::format("node {} cannot be reached", node.value));
  }
  proto::PartitionRequest request;
  request.set_partition(partition.value);
  return QUORATE_TRY(internal::ParseResponse<proto::DeleteResponse>(
                         internal::WaitForCall(deps_.links, node, internal::kDeleteInGroup,
                                               request.SerializeAsString(), kCallTimeout)))
      .has_replica();
}

Result<bool> GroupDeletion::CommitHere(PartitionId partition) {
  const Result<std::shared_ptr<Repository>> open =
      internal::OpenAndHold(deps_.repositories, partition);
  if (!open && internal::IsDeletedInGroup(open.error())) {
    return true;
  }
  // A node that does not know the partition has no replica of it, or is about to drop it.
  if (!open && (internal::IsNoReplica(open.error()) || open.error().code() == Code::kNotFound)) {
    return false;
  }
  const Status committed = open ? CommitDeletion((*open)->transactions()) : Status(open.error());
  // A sole voter that is damaged or has a full disk accepts no push either.
  const bool takes_nothing = !committed && DecidesAlone(partition) &&
                             (committed.error().code() == Code::kCorruption ||
                              committed.error().code() == Code::kResourceExhausted);
  return committed || takes_nothing ? Result<bool>(true) : committed.error();
}

bool GroupDeletion::DecidesAlone(PartitionId partition) const {
  const Result<log::Member> stored =
      deps_.stores.logs->FindMember(deps_.records.StoredAs(partition));
  const auto members = consensus::ConfState::Decode(stored ? stored->conf_state : "");
  return stored && members && !members->joint() &&
         members->voters == std::vector{stored->identity.replica};
}

// Another node may have seen the entry, and be freeing the name, too.
Status GroupDeletion::FreeName(const std::string& name, PartitionId partition) {
  for (int attempt = 0; attempt < kDeletionAttempts && deps_.catalog.FindName(partition);
       ++attempt) {
    auto deleted = env::Await<Status>(
        [&](auto done) { deps_.repositories.Delete(partition, std::move(done)); });
    if (deleted || deleted.error().code() != Code::kNotFound) {
      return deleted;
    }
    env::Sleep(std::chrono::milliseconds(100));
  }
  return deps_.catalog.FindName(partition) ? Status(internal::BeingDeleted(name)) : Ok();
}

}  // namespace quorate::cluster
