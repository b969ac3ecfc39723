#include "service/admission/child_memory.h"

#include <algorithm>
#include <chrono>

namespace quorate::service {

std::shared_ptr<const void> ChildMemory::Watch(ConcurrencyLimiter::Permit permit,
                                               std::uint64_t bytes, std::uint64_t settled_bytes) {
  const MutexLock lock(mutex_);
  const auto charge =
      charges_.insert(charges_.end(), Charge{std::move(permit), bytes, settled_bytes});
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
  for (Charge& charge : charges_) {
    charge.bytes = ++charge.measurements > 4 ? charge.settled_bytes : charge.bytes;
    charged += charge.bytes;
  }
  // First, so that no request gets memory that a process really uses.
  budget_->SetOverdraft(charged == 0 ? 0 : measured - std::min(measured, charged));
  for (Charge& charge : charges_) {
    charge.permit.Shrink(charge.bytes);
  }
  timer_ = nullptr;
  if (charged > 0) {
    MeasureLater();
  }
}

}  // namespace quorate::service
