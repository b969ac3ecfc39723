// BitmapLoader opens the BitmapIndex of a store when a fetch needs it, and verifies its files first.
//
// The node's cache decides how long an unused index stays in memory. Safe from any thread; calls block.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/internal/read/packed_objects.h"

namespace quorate::objects::internal {

class BitmapIndex;

class BitmapLoader {
 public:
  // `packed` and `cache` must outlive the loader.
  BitmapLoader(std::string directory, git::ObjectFormat format, PackedObjects& packed,
               ObjectCache& cache)
      : directory_(std::move(directory)), format_(format), packed_(packed), cache_(cache) {}
  ~BitmapLoader();

  // Returns the current index, which is never null and keeps its files open. Otherwise it fails:
  //   kCorruption  the multi-pack index or the bitmap does not match its checksum
  //   otherwise    the store has no usable index now
  Result<std::shared_ptr<const BitmapIndex>> Current();
  // Closes an index whose files have changed, so that it holds no removed pack.
  void CloseIfOutdated();

 private:
  struct Loaded;

  Result<std::shared_ptr<const Loaded>> Load() const;

  const std::string directory_;
  const git::ObjectFormat format_;
  PackedObjects& packed_;
  ObjectCache& cache_;
  Mutex mutex_;  // Held during Load().
  std::weak_ptr<const Loaded> loaded_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
