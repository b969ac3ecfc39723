// Ownership decides whether the bucket is this cluster's. The file quorate-lfs there has an id that only this cluster's
// meta partition knows.
//
// Only the leader of the meta partition writes that file, and only into an empty place. So the other nodes do not find it in
// a folder that is not really shared.
//
// Safe from any thread. Calls block, except for last(). They fail with kConflict while the cluster has yet to claim the place.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "offload/place.h"

namespace quorate::offload {

class Ownership {
 public:
  explicit Ownership(Place place) : place_(std::move(place)) {}

  // Works like Check(), but first claims an empty place if the cluster has none. One thread at a time may call it.
  Status Establish();
  // Reads the file of the id.
  Status Check();
  // Returns the result of the last check, or an error if Establish() hangs. Returns nullopt before the first result.
  std::optional<Status> last() const;
  // Works like last(), but fails before the first result.
  Status CheckLast() const;
  // Returns the id that the last successful check has found.
  std::string id() const;

  // Lets the cluster use the place instead of the one that it had. It must be empty, or a former one of this cluster.
  Status Adopt();

 private:
  Status Claim();
  Status CheckIsEmpty();
  Status Compare();
  std::string MarkerFor(const std::string& id) const;

  const Place place_;
  bool has_tidied_ = false;  // Only Establish() uses it.

  mutable Mutex mutex_;
  std::optional<Status> last_ QUORATE_GUARDED_BY(mutex_);
  std::optional<std::chrono::nanoseconds> establishing_since_ QUORATE_GUARDED_BY(mutex_);
  std::string id_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::offload
