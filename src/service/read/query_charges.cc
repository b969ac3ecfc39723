#include "service/read/query_charges.h"

#include <utility>

#include "base/check.h"

namespace quorate::service {

void QueryCharges::Prepay(Admission::Grant grant, std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  QUORATE_CHECK(!advance_);
  advance_.emplace(std::move(grant));
  spare_ = advance_bytes_ = bytes;
}

void QueryCharges::ReturnSpare() {
  const MutexLock lock(mutex_);
  advance_bytes_ -= std::exchange(spare_, 0);
  if (advance_bytes_ == 0) {
    advance_.reset();
  } else if (advance_ && advance_->memory) {
    advance_->place.Shrink(advance_bytes_);
    advance_->memory->Shrink(advance_bytes_);
  }
}

std::shared_ptr<const void> QueryCharges::Add(std::uint64_t bytes, std::uint64_t prepaid,
                                              std::optional<Admission::Grant> grant) {
  const MutexLock lock(mutex_);
  QUORATE_CHECK(prepaid <= spare_);
  spare_ -= prepaid;
  bytes_ += bytes;
  grants_.emplace(next_, std::move(grant));
  return {static_cast<const void*>(this),
          [this, alive = shared_from_this(), number = next_++, bytes, prepaid](const void*) {
            const MutexLock end_lock(mutex_);
            grants_.erase(number);
            bytes_ -= bytes;
            spare_ += prepaid;
          }};
}

void QueryCharges::Clear() {
  const MutexLock lock(mutex_);
  grants_.clear();
  advance_.reset();
}

std::uint64_t QueryCharges::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

std::uint64_t QueryCharges::spare() const {
  const MutexLock lock(mutex_);
  return spare_;
}

}  // namespace quorate::service
