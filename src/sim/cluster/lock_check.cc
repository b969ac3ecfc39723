#include "sim/cluster/lock_check.h"

#include <fmt/format.h>

#include <cstdint>
#include <mutex>
#include <optional>

namespace quorate::sim {

std::optional<std::uint64_t> LockCheck::held() const {
  const std::lock_guard lock(mutex_);
  return held_;
}

LockCheck::Complaint LockCheck::OnRead(std::optional<std::uint64_t> before,
                                       std::optional<std::uint64_t> found) {
  const std::lock_guard lock(mutex_);
  if (found && !removing_.contains(*found)) {
    if (held_ && held_ != found) {
      return fmt::format("the path has two owners, with the locks {:x} and {:x}", *held_, *found);
    }
    held_ = found;
  }
  if (before && before != found && !removing_.contains(*before)) {
    return fmt::format("the lock {:x} is lost", *before);
  }
  return std::nullopt;
}

void LockCheck::OnRemoving(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  removing_.insert(id);
  if (held_ == id) {
    held_.reset();
  }
}

void LockCheck::Forget() {
  const std::lock_guard lock(mutex_);
  held_.reset();
}

}  // namespace quorate::sim
