#include "sim/cluster/volume.h"

#include <thread>

namespace quorate::sim {

void SimulatedVolume::HangFor(std::chrono::milliseconds time) {
  hangs_until_ = std::chrono::steady_clock::now() + time;
}

void SimulatedVolume::Write() const {
  std::this_thread::sleep_until(hangs_until_.load());
}

void SimulatedVolume::Sync() const {
  Write();
  std::this_thread::sleep_for(sync_time_.load());
}

}  // namespace quorate::sim
