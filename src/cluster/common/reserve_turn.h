// ReserveTurn lets one job of a node at a time write into the disk's reserve. Two jobs would each count on the same bytes,
// and together take the last room of the log.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <atomic>
#include <memory>

namespace quorate::cluster {

class ReserveTurn {
 public:
  using Hold = std::shared_ptr<const void>;

  // Takes the turn, or returns null if another job has it. The turn lasts as long as the result,
  // which may outlive this object.
  Hold TryTake() const {
    if (taken_->exchange(true)) {
      return nullptr;
    }
    return {taken_.get(), [taken = taken_](const void*) { *taken = false; }};
  }

 private:
  std::shared_ptr<std::atomic<bool>> taken_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace quorate::cluster
