// ClockWatch gives a node's env::WallClock what it cannot know by itself: the last reading before the start, which is in the
// file DATA/clock, and the difference from other nodes. It reports when the clock is in doubt.
//
// For one thread at a time. Start() and Poll() block on the disk.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cluster/common/node_env.h"
#include "env/wall_clock.h"

namespace quorate::cluster {

// By how much this node's clock is ahead, given by how much it is ahead of each other node that answers. If half of the
// nodes are far from the others, neither half can trust its clock.
std::optional<std::chrono::microseconds> JudgeClock(
    const std::vector<std::chrono::microseconds>& ahead_of_others);

// Adds the doubt, if there is one, to ProcessDescription::warnings.
void WarnOfClock(const env::WallClock& clock, std::vector<std::string>& warnings);

class ClockWatch {
 public:
  // `env` outlives it.
  ClockWatch(const NodeEnv& env, std::string path) : env_(env), path_(std::move(path)) {}

  // Before any job runs.
  void Start(bool has_other_nodes);
  // Every second. Fails if the file cannot be written.
  Status Poll(const std::vector<std::chrono::microseconds>& ahead_of_others);
  // Also at a stop.
  Status Save();

 private:
  void Report();

  const NodeEnv& env_;
  const std::string path_;
  env::WallClock::Memory saved_;
  bool reported_ = false;  // The log has the present doubt.
};

}  // namespace quorate::cluster
