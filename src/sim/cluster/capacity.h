// CapacityRun fills disks of a few megabytes with pushes, and then takes one of the ways out that the manual names.
//
// The sizes are such that a valid placement fits afterwards. So without a further command every repository must take
// pushes again, and every node must have room. No node may ever touch the half of its reserve that belongs to the log.
//
// The thread of the SimulationRun plays it. A broken promise fails that run.
#pragma once

#include <cstdint>

#include "cluster/common/node_options.h"

namespace quorate::sim {

class SimulationRun;

class CapacityRun {
 public:
  // `run` has no nodes yet, and outlives it.
  explicit CapacityRun(SimulationRun& run) : run_(run) {}

  static void Configure(std::uint64_t seed, cluster::NodeOptions& node);
  void Play();

 private:
  class Player;

  SimulationRun& run_;
};

}  // namespace quorate::sim
