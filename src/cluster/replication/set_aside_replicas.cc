#include "cluster/replication/set_aside_replicas.h"

#include <algorithm>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/replication/replica_repair.h"
#include "consensus/conf_state.h"

namespace quorate::cluster {

void SetAsideReplicas::Poll() {
  if (deps_.records.joining_anew()) {
    return;  // The groups still count on what was set aside.
  }
  groups_.reset();
  for (const PartitionId number : deps_.records.SetAside()) {
    if (MayDelete(number) && deps_.repositories.DestroyData(number) &&
        deps_.records.DropSetAside(number)) {
      deps_.env.logger.Info("damaged replica deleted",
                            {{"partition", LocalRecords::PartitionOf(number).value}});
    }
  }
}

// Deleting is safe if the repository is gone, or if the group has as many voters as it had, and all of them serve.
bool SetAsideReplicas::MayDelete(PartitionId number) {
  const PartitionId partition = LocalRecords::PartitionOf(number);
  const Result<log::Member> member = deps_.stores.logs->FindMember(number);
  if (!deps_.catalog.FindName(partition) || (!member && member.error().code() == Code::kNotFound)) {
    return true;
  }
  if (!member) {
    return false;
  }
  const auto before = consensus::ConfState::Decode(member->conf_state);
  const std::vector<NodeId> voters = FindVoters(partition);
  const auto serves = [&](NodeId node) { return Serves(node, partition); };
  return !voters.empty() && voters.size() >= (before ? before->voters.size() : 1) &&
         std::ranges::all_of(voters, serves);
}

// None if they are not known now.
std::vector<NodeId> SetAsideReplicas::FindVoters(PartitionId partition) {
  if (deps_.repositories.HasReplica(partition)) {
    const std::shared_ptr<Partition> own = deps_.registry.Find(partition);
    return Serves(self(), partition) && own != nullptr
               ? NodesOf(own->transactions().members().voters)
               : std::vector<NodeId>();
  }
  if (!groups_) {
    groups_ = deps_.survey.Ask();
  }
  const auto group = groups_->find(partition);
  return group == groups_->end() ? std::vector<NodeId>() : group->second.voters;
}

// A replica that sleeps wakes, for the next time.
bool SetAsideReplicas::Serves(NodeId node, PartitionId partition) {
  if (node != self()) {
    const auto answer = AskForState(deps_.links, node, partition);
    return answer && answer->open && !answer->damaged;
  }
  const std::shared_ptr<Partition> own = deps_.registry.Find(partition);
  if (own == nullptr) {
    deps_.repositories.WakeAndCampaign(partition);
  }
  return own != nullptr && !own->transactions().status().fenced;
}

}  // namespace quorate::cluster
