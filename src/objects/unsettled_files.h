// FindUnsettledFiles() finds the files of running or failed transfers that may have the bytes of purged objects. A
// repack does not erase those files.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"
#include "objects/object_store.h"

namespace quorate::objects {

// All paths are relative to the root of the store.
struct UnsettledFiles {
  std::set<std::string> with_purged;
  // These files could not be judged. Most are packs that are still arriving, and so have no index.
  std::set<std::string> unknown;
};

// Examines quarantines, staged packs and the parts of LFS files. `purged` has the ids of purged objects and LFS files.
// If it is empty, all files are reported as `unknown`. Safe from any thread. Blocks.
Result<UnsettledFiles> FindUnsettledFiles(const ObjectStore& store, env::FileSystem& files,
                                          const std::vector<git::ObjectId>& purged);

}  // namespace quorate::objects
