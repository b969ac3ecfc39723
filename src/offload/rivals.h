// Rivals detects a cluster that was started from a snapshot of this one's disks, and so has the same id. Each of the two would
// delete the files that only the other names.
//
// A *beat* is a random name that a node records in the meta partition, and then writes to owners/ in the bucket. An unrecorded
// name there comes from a rival, or from a future that this cluster has lost. Either restarts the grace of all copies. Every node
// beats when it starts, and the leader of the meta partition soon answers an unrecorded beat with its own.
//
// One thread at a time calls Watch(). The rest is safe from any thread. Calls block.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>
#include <stop_token>
#include <utility>

#include "base/result.h"
#include "offload/place.h"
#include "offload/records.h"

namespace quorate::offload {

// Returns the running time since a rival was last seen, or nullopt if there never was one.
Result<std::optional<std::chrono::microseconds>> FindRivalAge(const txn::Snapshot& meta,
                                                              const Moment& now);

class Rivals {
 public:
  explicit Rivals(Place place) : place_(std::move(place)) {}

  // Call it every Options::watch(), while the bucket is this cluster's.
  Status Watch();
  // Shows this cluster to its rivals, and records theirs.
  Status Beat();
  // Returns whether a rival was seen so recently that it may still run.
  Result<bool> HasRecent() const;
  // Fails with kUnavailable if that is so, or if the bucket shows a new one. After a start it first gives rivals time to answer.
  Status CheckNone(const std::stop_token& cancelled) const;

 private:
  Result<bool> HasUnknownBeat() const;

  const Place place_;
  // The time by which a rival has answered the first beat of this process.
  std::atomic<std::chrono::nanoseconds> answered_by_{std::chrono::nanoseconds::max()};
};

}  // namespace quorate::offload
