// DeleteCopies() is the only way in which a copy that a repository has named leaves the bucket.
#pragma once

#include <span>
#include <string>

#include "base/result.h"
#include "offload/place.h"

namespace quorate::offload {

struct DoomedCopy {
  Copy copy;
  // The key and value of the mark that has kept new users away since before the census.
  std::string mark;
  std::string stamp;
};

// Replaces the marks by tombstones, and then deletes the copies. A tombstone keeps a late request from deleting a new copy of
// the same name. Fails with kConflict if a mark has changed. Blocks.
Status DeleteCopies(const Place& place, std::span<const DoomedCopy> doomed);

}  // namespace quorate::offload
