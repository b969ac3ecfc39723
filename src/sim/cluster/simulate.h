// A simulation run: one to five whole nodes in one process, on real files, that lose power, disks,
// connections and leaderships while clients use them. In the end everything comes to rest, and all
// promises must have been kept.
//
// The seed decides everything, also how the threads take turns (scheduler.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cluster/node.h"

namespace quorate::sim {

struct ClusterRunOptions {
  std::uint64_t seed = 1;
  std::string folder;   // Exists and is empty. The simulation run leaves its data there.
  std::string log;      // The file that gets the simulation run and the logs of all nodes.
  int events = 12;      // That befall the cluster.
  std::string often{};  // The name of an event that is every other one.
  bool grey = false;  // There is only one event, a grey fault (grey_check.h). Needs simulated time.
  bool year = false;  // Instead of events, a year passes (year/year.h). Needs simulated time.
  bool capacity = false;       // Instead of events, pushes fill the disks (capacity.h).
  bool lossy = false;          // Messages are lost from the beginning.
  bool busy = false;           // Whatever the seed: RocksDB, and clients that hardly rest.
  bool archives = false;       // Whatever the seed: an archive and a webhook.
  bool read_replicas = false;  // The cluster has some, and the events of read_replicas.cc.
  bool lfs_bucket = false;     // LFS files move to a folder (lfs_bucket.h).
  std::function<void(cluster::NodeOptions&)> inject{};  // Changes the options of each node.
};

struct ClusterRunResult {
  std::optional<std::string> failure;
  std::uint64_t acknowledged = 0;  // Writes.
  std::uint64_t digest = 0;        // Of everything that happened: equal seeds give equal digests.
};

// REQUIRES: this process has one thread, and has played no simulation run yet.
ClusterRunResult SimulateCluster(const ClusterRunOptions& options);

}  // namespace quorate::sim
