// DiskStallDetector measures how long a write of the log has to wait, and so notices a disk that is slow or does not answer.
//
//   more than 1 s   the node should not lead (NodeHealth)
//   more than 5 s   clients should use another node
//   more than 30 s  the owner may end the process
//
// It posts an empty task to the log's thread, which waits as long as a push would. It counts its own ticks rather than
// reading a clock, so that a process that was paused does not blame its disk.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>

#include "base/result.h"
#include "env/strand.h"

namespace quorate::cluster {

class DiskStallDetector {
 public:
  static constexpr std::chrono::milliseconds kPeriod{100};

  // `log` is the pool of the log's writer, has one thread, and outlives it.
  explicit DiskStallDetector(env::StrandPool& log) : log_(log) {}

  // Once in each period, on one strand that never waits for a disk.
  void Tick();

  // Now, or within the last ten seconds.
  bool IsSlow() const { return slow_for_ > 0; }
  // kUnavailable: clients should use another node.
  Status Check() const;
  bool Hangs() const;
  // The typical recent sync of the slowest volume, or 0 if it is not known.
  std::chrono::microseconds SyncTime() const;
  // What is wrong, with the name of the volume. Empty if nothing is.
  std::string Problem() const;

 private:
  env::StrandPool& log_;
  // Shared with the task, which may run after this object is gone.
  const std::shared_ptr<std::atomic<bool>> waits_ = std::make_shared<std::atomic<bool>>(false);
  std::atomic<int> waited_{0};    // Ticks since the task was posted.
  std::atomic<int> slow_for_{0};  // Ticks until the node may lead again.
};

}  // namespace quorate::cluster
