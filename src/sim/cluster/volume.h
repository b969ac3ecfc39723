// SimulatedVolume: how long one volume of a node takes to write and to sync. Safe from any thread.
#pragma once

#include <atomic>
#include <chrono>

namespace quorate::sim {

class SimulatedVolume {
 public:
  void SetSyncTime(std::chrono::milliseconds time) { sync_time_ = time; }
  // No write or sync that begins within this time ends before it is over.
  void HangFor(std::chrono::milliseconds time);

  // These block for as long as the operation takes.
  void Write() const;
  void Sync() const;

 private:
  std::atomic<std::chrono::milliseconds> sync_time_{};
  std::atomic<std::chrono::steady_clock::time_point> hangs_until_{};
};

}  // namespace quorate::sim
