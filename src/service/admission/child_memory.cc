#include "service/admission/child_memory.h"

#include <algorithm>
#include <chrono>

namespace quorate::service {

std::shared_ptr<const void> ChildMemory::Watch(
    ConcurrencyLimiter::Permit permit, std::optional<ConcurrencyLimiter::Permit> download_share,
    std::uint64_t bytes, std::uint64_t settled_bytes) {
  const MutexLock lock(mutex_);
  const auto charge = charges_.insert(
      charges_.end(), Charge{std::move(permit), std::move(download_share), bytes, settled_bytes});
  if (timer_ == nullptr) {
    MeasureLater();
  }
  return {nullptr, [self = shared_from_this(), charge](const void*) { self->Forget(charge); }};
}

void ChildMemory::Forget(std::list<Charge>::iterator charge) {
  const MutexLock lock(mutex_);
  charges_.erase(charge);
}

void ChildMemory::MeasureLater() {
  timer_ = timers_.After(std::chrono::milliseconds(250), *strand_, [weak = weak_from_this()] {
    if (const std::shared_ptr<ChildMemory> self = weak.lock()) {
      self->Measure();
    }
  });
}

void ChildMemory::Measure() {
  const std::uint64_t measured = children_.MeasureMemory();
  const MutexLock lock(mutex_);
  std::uint64_t charged = 0;
  std::uint64_t downloads = 0;
  for (Charge& charge : charges_) {
    charge.bytes = ++charge.measurements > 4 ? charge.settled_bytes : charge.bytes;
    charged += charge.bytes;
    downloads += charge.download_share ? 1 : 0;
  }
  // First, so that no request gets memory that a process really uses.
  const std::uint64_t overdraft = charged == 0 ? 0 : measured - std::min(measured, charged);
  budget_->SetOverdraft(overdraft);
  // Only the sum is measured, so all processes count alike.
  downloads_->SetOverdraft(downloads == 0 ? 0 : overdraft * downloads / charges_.size());
  for (Charge& charge : charges_) {
    charge.permit.Shrink(charge.bytes);
    if (charge.download_share) {
      charge.download_share->Shrink(charge.bytes);
    }
  }
  timer_ = nullptr;
  if (charged > 0) {
    MeasureLater();
  }
}

}  // namespace quorate::service
