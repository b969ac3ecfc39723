// StopNotice tells load balancers of a planned stop, through /readyz, while the node still serves.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <chrono>

#include "base/result.h"
#include "env/clock.h"

namespace quorate::server {

class StopNotice {
 public:
  // `clock` outlives it.
  explicit StopNotice(const env::Clock& clock) : clock_(clock) {}

  // A client has asked for /readyz over the network.
  void NoteProbe() { watched_until_ = clock_.Monotonic() + std::chrono::minutes(1); }

  // Whether a load balancer is likely to see a change of /readyz.
  bool IsWatched() const { return clock_.Monotonic() < watched_until_.load(); }

  // From now on Check() fails.
  void Give() { given_ = true; }

  Status Check() const { return given_ ? Status(Error(Code::kUnavailable, "stopping")) : Ok(); }

 private:
  const env::Clock& clock_;
  std::atomic<std::chrono::nanoseconds> watched_until_{std::chrono::nanoseconds::min()};
  std::atomic<bool> given_ = false;
};

}  // namespace quorate::server
