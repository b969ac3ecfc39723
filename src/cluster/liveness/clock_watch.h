// ClockWatch gives a node's env::WallClock its difference from other nodes, and logs when the clocks disagree.
//
// For one thread at a time. Nothing blocks.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/node_env.h"
#include "env/wall_clock.h"

namespace quorate::cluster {

// By how much this node's clock is ahead, given by how much it is ahead of each other node that answers. If half of the
// nodes are far from the others, both halves get a warning.
std::optional<std::chrono::microseconds> JudgeClock(
    const std::vector<std::chrono::microseconds>& ahead_of_others);

// Adds the difference, if there is one, to ProcessDescription::warnings.
void WarnOfClock(const env::WallClock& clock, std::vector<std::string>& warnings);

class ClockWatch {
 public:
  // `env` outlives it.
  explicit ClockWatch(const NodeEnv& env) : env_(env) {}

  // Every second.
  void Poll(const std::vector<std::chrono::microseconds>& ahead_of_others);

 private:
  const NodeEnv& env_;
  bool reported_ = false;  // The log has the present difference.
};

}  // namespace quorate::cluster
