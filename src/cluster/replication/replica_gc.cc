#include "cluster/replication/replica_gc.h"

#include <algorithm>
#include <chrono>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/rpc/wait_until_current.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCurrentTimeout(2);
constexpr std::chrono::seconds kSilenceBeforeCheckMin(3);  // A leader writes far more often.

}  // namespace

void ReplicaGc::Register(RpcServer& rpc) {
  rpc.HandleFields<internal::DropReplicaRequest>(internal::kDropReplica, Pool::kRemote,
                                                 [this](const auto& removed, NodeId) {
                                                   DropReplica(removed);
                                                   return std::string();
                                                 });
  rpc.HandleFields<internal::DropReplicaRequest>(internal::kAmIRemoved, Pool::kRemote,
                                                 [this](const auto& asked, NodeId) {
                                                   OnAsked(asked);
                                                   return std::string();
                                                 });
}

void ReplicaGc::OnAsked(const internal::DropReplicaRequest& asked) {
  NoteQuestion(asked.partition, asked.replica);
  if (const std::shared_ptr<Partition> open = deps_.registry.Find(asked.partition)) {
    open->NoteLeaderSought(asked.replica);
  } else {  // It sleeps.
    deps_.repositories.WakeAndCampaign(asked.partition);
  }
}

void ReplicaGc::NoteQuestion(PartitionId partition, ReplicaId replica) {
  const MutexLock lock(mutex_);
  questions_.insert_or_assign(partition, replica);
}

// The question may have woken the group, which has no leader yet, and may sleep again before the next one.
void ReplicaGc::AnswerQuestions() {
  std::map<PartitionId, ReplicaId> questions;
  {
    const MutexLock lock(mutex_);
    questions.swap(questions_);
  }
  std::erase_if(questions, [this](const auto& question) {
    const std::shared_ptr<Partition> partition = deps_.registry.Find(question.first);
    if (partition == nullptr) {
      return false;
    }
    if (partition->transactions().status().leading) {
      TellRemoved(partition, question.second);
      return true;
    }
    const txn::TransactionManager::Members members = partition->transactions().members();
    if (members.leader == ReplicaId{} || members.leader == partition->replica()) {
      return false;
    }
    // The replica may not know the leader, which has joined in its place.
    if (!members.Contains(question.second)) {
      SendAboutReplica(deps_.links, NodeOf(members.leader), internal::kAmIRemoved, question.first,
                       question.second);
    }
    return true;
  });
  const MutexLock lock(mutex_);
  questions_.merge(questions);  // Newer ones stay.
}

// Only the leader knows for certain: it has applied every change of the members that came before its
// term, and a replica that was added since has heard from nobody else.
void ReplicaGc::TellRemoved(const std::shared_ptr<Partition>& partition, ReplicaId replica) {
  if (!partition->transactions().status().leading ||
      partition->transactions().members().Contains(replica)) {
    return;
  }
  deps_.tasks.Post(deps_.env.remote, [this, partition, replica] {
    // Others may have elected a new leader, who has added the replica.
    if (!internal::WaitUntilCurrent(partition->transactions(), kCurrentTimeout)) {
      return;
    }
    // While two configurations hold, a member may be in the other one, or become one that learns.
    const Partition::Group group = partition->DescribeGroup();
    if (group.leading && group.settled && !group.members.joint() &&
        !group.members.Contains(replica)) {
      SendAboutReplica(deps_.links, NodeOf(replica), internal::kDropReplica, partition->id(),
                       replica);
    }
  });
}

// A replica asks for no votes if it has applied its own removal, or was removed as one that learns. No member
// writes to it any more, so it asks for the call that removes its data.
void ReplicaGc::AskAboutRemoved() {
  for (const std::shared_ptr<Partition>& partition : deps_.registry.List()) {
    const txn::TransactionManager::Members members = partition->transactions().members();
    const bool learns = std::ranges::count(members.learners, partition->replica()) > 0;
    if (partition->id() == kMetaPartition || members.voters.empty() ||
        std::ranges::count(members.voters, partition->replica()) > 0 ||
        (learns && partition->silent_for() < kSilenceBeforeCheckMin)) {
      continue;
    }
    for (const ReplicaId voter : members.voters) {
      SendAboutReplica(deps_.links, NodeOf(voter), internal::kAmIRemoved, partition->id(),
                       partition->replica());
    }
  }
}

// This replica was a member at the LSN of its stored configuration or before. So a descriptor from there on that does
// not list it shows its removal, however old this node's catalog is.
void ReplicaGc::FollowDescriptors() {
  for (const PartitionId partition : deps_.descriptors.TakeChanged()) {
    const std::optional<GroupDescriptor> descriptor = deps_.descriptors.Find(partition);
    const Result<log::Member> stored =
        deps_.stores.logs->FindMember(deps_.records.StoredAs(partition));
    if (descriptor && stored && descriptor->epoch >= stored->conf_state_lsn &&
        !descriptor->Contains(stored->identity.replica)) {
      DropReplica({.partition = partition, .replica = stored->identity.replica});
    }
  }
}

// Deleting is safe: the group has applied a configuration without this replica, after its successor had the log, and
// the id of a replica is never used again. A newer replica of the group on this node has another id.
void ReplicaGc::DropReplica(const internal::DropReplicaRequest& removed) {
  if (!deps_.catalog.FindName(removed.partition)) {
    return;
  }
  const Result<log::Member> stored =
      deps_.stores.logs->FindMember(deps_.records.StoredAs(removed.partition));
  if (!stored || stored->identity.replica != removed.replica ||
      QUORATE_INJECTED(injected_bugs, keep_removed_replicas)) {
    return;
  }
  deps_.env.logger.Info("replica removed: its group has replaced it",
                        {{"partition", removed.partition.value}});
  deps_.repositories.Drop(removed.partition, removed.replica);
}

}  // namespace quorate::cluster
