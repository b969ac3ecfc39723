#include "cluster/placement/descriptor_publisher.h"

#include <algorithm>
#include <utility>

#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kDescriptorChangesMax = 1000;  // In one transaction.

std::vector<ReplicaId> Sorted(std::vector<ReplicaId> replicas) {
  std::ranges::sort(replicas);
  return replicas;
}

}  // namespace

bool DescriptorPublisher::IsPublished(const Partition& partition) const {
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition.id());
  if (!record) {
    return true;
  }
  const GroupDescriptor known =
      deps_.descriptors.Find(partition.id())
          .value_or(GroupDescriptor{.voters = record->first_members.empty()
                                                  ? std::vector{FirstReplicaId(NodeId{1})}
                                                  : record->first_members});
  txn::TransactionManager::Members members = partition.transactions().members();
  return known.voters == Sorted(std::move(members.voters)) &&
         known.learners == Sorted(std::move(members.learners));
}

Status DescriptorPublisher::Poll() {
  const Commit last = *commit_;
  if (last == Commit::kUnderWay) {
    return Ok();
  }
  Descriptors::Changes changes;
  for (const std::shared_ptr<Partition>& partition : deps_.registry.List()) {
    if (changes.size() == kDescriptorChangesMax || !partition->transactions().status().leading ||
        IsPublished(*partition)) {
      continue;
    }
    if (Partition::Group group = partition->DescribeGroup(); group.leading && group.settled) {
      changes.emplace(partition->id(),
                      GroupDescriptor{.epoch = group.applied,
                                      .voters = Sorted(std::move(group.members.voters)),
                                      .learners = Sorted(std::move(group.members.learners))});
    }
  }
  const bool sweeps =
      deps_.meta.status().leading && (has_backlog_ || removals_.IsDue(deps_.catalog.size()));
  for (const PartitionId partition :
       sweeps ? deps_.descriptors.List() : std::vector<PartitionId>()) {
    if (changes.size() < kDescriptorChangesMax && !deps_.catalog.FindName(partition)) {
      changes.emplace(partition, std::nullopt);
    }
  }
  has_backlog_ = sweeps && changes.size() == kDescriptorChangesMax;
  *commit_ = changes.empty() ? Commit::kDone : Commit::kUnderWay;
  if (!changes.empty()) {
    deps_.descriptors.Store(deps_.meta, changes, [commit = commit_](const Status& stored) {
      *commit = stored ? Commit::kDone : Commit::kFailed;
    });
  }
  return last == Commit::kFailed ? Status(Error(Code::kUnavailable, "descriptors were not stored"))
                                 : Ok();
}

}  // namespace quorate::cluster
