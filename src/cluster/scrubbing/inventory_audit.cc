#include "cluster/scrubbing/inventory_audit.h"

#include <algorithm>
#include <memory>

#include "cluster/disk/inventory_record.h"
#include "cluster/partition/kept_tips.h"
#include "cluster/repositories/open_now.h"

namespace quorate::cluster {
namespace {

constexpr int kAuditedAtOnce = 200;
constexpr std::chrono::microseconds kAuditIntervalMax = std::chrono::hours(24);
constexpr std::chrono::minutes kExamineAgainAfter(1);

}  // namespace

Status VerifyInventory(Repository& repository, const std::stop_token& cancelled) {
  objects::ConnectivityRequest request =
      QUORATE_TRY(ConnectivityOf(repository.transactions().LocalSnapshot()));
  request.cancelled = [&cancelled, closing = repository.closing()] {
    return cancelled.stop_requested() || closing.stop_requested();
  };
  QUORATE_TRY(repository.objects().CheckConnectivity(request));
  return repository.objects().MarkVerified();
}

void InventoryAudit::Continue() {
  if (const auto now = deps_.env.clock.Monotonic(); left_.empty() && now >= next_pass_) {
    left_ = deps_.list_replicas();
    next_pass_ = now + std::min(deps_.scrub_interval, kAuditIntervalMax);
  }
  for (int count = 0; count < kAuditedAtOnce && !left_.empty(); ++count, left_.pop_back()) {
    const StorageId storage_id = left_.back();
    const Result<txn::Snapshot> state = txn::Snapshot::Take(storage_id, deps_.store);
    const Result<bool> verified =
        state ? InventoryRecord::Compare(*state, deps_.env.files, deps_.data.partition(storage_id))
              : state.error();
    if (!verified || !*verified) {
      Enqueue(storage_id);
    }
  }
}

void InventoryAudit::Enqueue(StorageId storage_id) {
  const MutexLock lock(mutex_);
  due_.try_emplace(storage_id, deps_.env.clock.Monotonic());
}

std::size_t InventoryAudit::waiting() const {
  const MutexLock lock(mutex_);
  return due_.size();
}

Status InventoryAudit::ExamineNext(const std::stop_token& cancelled) {
  MutexLock lock(mutex_);
  const auto next = std::ranges::min_element(due_, {}, [](const auto& one) { return one.second; });
  if (next == due_.end() || next->second > deps_.env.clock.Monotonic()) {
    return Ok();
  }
  const StorageId storage_id = next->first;
  lock.Unlock();
  Status examined = deps_.is_in_use(storage_id) ? Examine(storage_id, cancelled) : Ok();
  lock.Lock();
  if (examined || examined.error().code() == Code::kCorruption) {  // Damage is reported already.
    due_.erase(storage_id);
    return Ok();
  }
  due_[storage_id] = deps_.env.clock.Monotonic() + kExamineAgainAfter;
  return examined;
}

Status InventoryAudit::Examine(StorageId storage_id, const std::stop_token& cancelled) {
  const PartitionId partition = PartitionOf(storage_id);
  const std::shared_ptr<Repository> repository =
      QUORATE_TRY(internal::OpenNow(deps_.repositories, partition));
  QUORATE_TRY(repository->objects().CompareInventory());
  QUORATE_TRY(repository->objects().VerifyIndexes());
  if (!repository->objects().is_verified()) {
    QUORATE_TRY(VerifyInventory(*repository, cancelled));
    deps_.env.logger.Info("inventory verified", {{"partition", partition.value}});
  }
  return Ok();
}

}  // namespace quorate::cluster
