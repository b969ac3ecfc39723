// ListedPartitions knows which repositories the manifests of an archive have named. A deletion waits for that. Each file is
// read once, so the cost follows the changes.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "archive/format/archive_files.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"

namespace quorate::archive {

class ListedPartitions {
 public:
  // Reads the files that are new since the last call. One thread at a time. Blocks, and fails like ArchiveFiles.
  Status Update(const ArchiveFiles& files, std::int64_t now_unix_micros);
  // Returns whether a manifest has listed the repository, which may have been deleted since. Safe
  // from any thread.
  bool Contains(PartitionId partition) const;

 private:
  std::string newest_;  // The path of the file with which the last Update() began.
  mutable Mutex mutex_;
  std::set<PartitionId> listed_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
