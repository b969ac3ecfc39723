// ClockWatch gives a node's env::WallClock its difference from other nodes, and warns of a clock that may be wrong. While no
// other node answers, the only evidence is the node's last reading before its start. The warning changes nothing else.
//
// The class is for one thread at a time. Poll() may block on the disk.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/condition.h"
#include "cluster/common/node_env.h"
#include "env/wall_clock.h"

namespace quorate::cluster {

// Returns by how much this node's clock is ahead, given by how much it is ahead of each other node
// that answers. If half of the nodes are far from the others, both halves get a warning.
std::optional<std::chrono::microseconds> JudgeClock(
    const std::vector<std::chrono::microseconds>& ahead_of_others);

// Adds a condition if the clock may be wrong.
void CheckClock(const env::WallClock& clock, Conditions& conditions);

class ClockWatch {
 public:
  // `env` outlives the ClockWatch.
  explicit ClockWatch(const NodeEnv& env) : env_(env) {}

  // Checks the clock. Call it every second. `data` is the path of the data directory.
  void Poll(const std::string& data, const std::vector<std::chrono::microseconds>& ahead_of_others);

 private:
  void CompareWithStored(const std::string& path);
  void Store(const std::string& path);
  void Report(const std::optional<std::string>& doubt);

  const NodeEnv& env_;
  std::optional<std::chrono::nanoseconds> started_;  // The start time by the monotonic clock.
  std::optional<std::string>
      gap_;  // Describes an implausible time between the last run and this one.
  std::chrono::microseconds stored_{};
  std::string rest_of_file_ = " 0 0 0 0\n";
  bool reported_ = false;  // True if the present doubt about the clock was logged.
};

}  // namespace quorate::cluster
