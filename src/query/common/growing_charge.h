// GrowingCharge charges the node's memory budget for a structure that grows piece by piece.
#pragma once

#include <cstdint>
#include <vector>

#include "query/common/repo.h"

namespace quorate::query {

// A small structure is free. Destroying or replacing the object releases the charge.
class GrowingCharge {
 public:
  // Waits and fails like Repo::Charge().
  Status Add(Repo& repo, std::uint64_t bytes) {
    bytes_ += bytes;
    if (bytes_ > covered_) {
      charges_.push_back(QUORATE_TRY(repo.Charge(bytes_ - covered_ + kStepBytes)));
      covered_ = bytes_ + kStepBytes;
    }
    return Ok();
  }
  std::uint64_t bytes() const { return bytes_; }

 private:
  static constexpr std::uint64_t kStepBytes = 512 << 10;

  std::uint64_t bytes_ = 0;
  std::uint64_t covered_ = kStepBytes;
  std::vector<MemoryCharge> charges_;
};

}  // namespace quorate::query
