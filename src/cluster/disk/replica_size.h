// These functions measure the packs and LFS files of a replica on this node.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "env/file_system.h"
#include "txn/snapshot.h"

namespace quorate::cluster {

struct ReplicaSize {
  std::uint64_t bytes = 0;
  std::uint64_t shared = 0;  // The part of `bytes` in files that other repositories have too.
  bool has_packs = false;
};

// `objects` is ObjectStore::objects_directory(), and `state` a snapshot of the same replica. `may_share` costs a system call
// for each file. A file that housekeeping removes meanwhile does not count. Blocks.
Result<ReplicaSize> MeasureReplica(env::FileSystem& files, const std::string& objects,
                                   const txn::Snapshot& state, bool may_share);

// Measures all files at or below `path`, and does not set `has_packs`. Files that are removed
// meanwhile count as empty. Blocks.
ReplicaSize MeasureFolder(env::FileSystem& files, const std::string& path);

}  // namespace quorate::cluster
