// Finds the files of running or failed transfers that may have the bytes of purged objects. A repack does not reach them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"
#include "objects/object_store.h"

namespace quorate::objects {

// Paths below the root of the store.
struct UnsettledFiles {
  std::set<std::string> with_purged;
  std::set<std::string> unknown;  // Mostly packs that are still arriving, and so have no index.
};

// Looks at quarantines, staged packs and the parts of LFS files. `purged` are the ids of objects and LFS files. Without
// any, all these files are `unknown`. Safe from any thread. Blocks.
Result<UnsettledFiles> FindUnsettledFiles(const ObjectStore& store, env::FileSystem& files,
                                          const std::vector<git::ObjectId>& purged);

}  // namespace quorate::objects
