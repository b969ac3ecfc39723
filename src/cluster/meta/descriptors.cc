#include "cluster/meta/descriptors.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "cluster/rpc/proto_calls.h"
#include "proto/cluster.pb.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::string_view kKeys = "members/";

}  // namespace

bool GroupDescriptor::Contains(ReplicaId replica) const {
  return std::ranges::binary_search(voters, replica) ||
         std::ranges::binary_search(learners, replica);
}

std::optional<GroupDescriptor> Descriptors::Decode(const std::string& value) const {
  proto::GroupDescriptor message;
  if (!message.ParseFromString(value) || message.cluster() != cluster_) {
    return std::nullopt;
  }
  GroupDescriptor descriptor{.epoch = Lsn{message.epoch()}};
  descriptor.voters = internal::ReadIds<ReplicaId>(message.voters());
  descriptor.learners = internal::ReadIds<ReplicaId>(message.learners());
  return descriptor;
}

std::string Descriptors::Encode(const GroupDescriptor& descriptor) const {
  proto::GroupDescriptor message;
  message.set_cluster(cluster_);
  message.set_epoch(descriptor.epoch.value);
  internal::AddIds(descriptor.voters, message.mutable_voters());
  internal::AddIds(descriptor.learners, message.mutable_learners());
  return message.SerializeAsString();
}

std::optional<PartitionId> Descriptors::PartitionOfKey(const std::string& key) {
  PartitionId partition;
  if (!key.starts_with(kKeys) ||
      std::from_chars(key.data() + kKeys.size(), key.data() + key.size(), partition.value).ec !=
          std::errc()) {
    return std::nullopt;
  }
  return partition;
}

// Load() may bring an older value after a newer one.
void Descriptors::OnKey(const std::string& key, const std::optional<std::string>& value) {
  const std::optional<PartitionId> partition = PartitionOfKey(key);
  if (!partition) {
    return;
  }
  const MutexLock lock(mutex_);
  if (!value) {
    known_.erase(*partition);
    return;
  }
  std::optional<GroupDescriptor> descriptor = Decode(*value);
  std::optional<GroupDescriptor>& known = known_[*partition];
  if (descriptor && (!known || known->epoch < descriptor->epoch)) {
    known = std::move(descriptor);
    changed_.insert(*partition);
  }
}

Status Descriptors::Load(const txn::TransactionManager& meta) {
  return QUORATE_TRY(meta.LocalSnapshot())
      .ForEachKey(kKeys, [this](std::string_view key, std::string_view value) {
        OnKey(std::string(key), std::string(value));
        return true;
      });
}

std::optional<GroupDescriptor> Descriptors::Find(PartitionId partition) const {
  const MutexLock lock(mutex_);
  const auto found = known_.find(partition);
  return found == known_.end() ? std::nullopt : found->second;
}

std::vector<PartitionId> Descriptors::List() const {
  std::vector<PartitionId> partitions;
  const MutexLock lock(mutex_);
  partitions.reserve(known_.size());
  for (const auto& [partition, descriptor] : known_) {
    partitions.push_back(partition);
  }
  return partitions;
}

std::set<PartitionId> Descriptors::TakeChanged() {
  const MutexLock lock(mutex_);
  return std::exchange(changed_, {});
}

void Descriptors::Store(txn::TransactionManager& meta, const Changes& changes,
                        Callback<Status> done) const {
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    for (const auto& [partition, descriptor] : changes) {
      const std::string key = fmt::format("{}{}", kKeys, partition.value);
      const std::optional<std::string> stored = QUORATE_TRY(transaction.snapshot().FindKey(key));
      const std::optional<GroupDescriptor> before = stored ? Decode(*stored) : std::nullopt;
      if (!descriptor || !before || before->epoch < descriptor->epoch) {
        QUORATE_TRY(transaction.StageKey(
            key, std::optional<std::optional<std::string>>(std::in_place, stored),
            descriptor ? std::optional(Encode(*descriptor)) : std::nullopt));
      }
    }
    return Ok();
  };
  txn::StartTransaction(
      meta, txn::OneAttempt(), stage, nullptr,
      [done = std::move(done)](const Result<txn::CommitOutcome>& outcome) mutable {
        std::move(done)(txn::StatusOf(outcome));
      });
}

}  // namespace quorate::cluster
