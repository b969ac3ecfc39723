#include "service/admission/child_memory.h"

#include <algorithm>
#include <chrono>

namespace quorate::service {

std::shared_ptr<const void> ChildMemory::Watch(std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  charged_ += bytes;
  if (timer_ == nullptr) {
    MeasureLater();
  }
  return {nullptr, [self = shared_from_this(), bytes](const void*) { self->Forget(bytes); }};
}

void ChildMemory::Forget(std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  charged_ -= bytes;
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
  budget_->SetOverdraft(charged_ == 0 ? 0 : measured - std::min(measured, charged_));
  timer_ = nullptr;
  if (charged_ > 0) {
    MeasureLater();
  }
}

}  // namespace quorate::service
