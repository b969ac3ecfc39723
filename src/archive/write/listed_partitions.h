// ListedPartitions knows which repositories the recent manifests of an archive list. A restore finds no other repository,
// so the deletion of a repository waits until it is listed. Each manifest is read once.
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
  // Returns whether a manifest has listed the repository, which may have been deleted since. Safe from any thread.
  bool Contains(PartitionId partition) const;

 private:
  std::string newest_;  // The path of the file with which the last Update() began.
  mutable Mutex mutex_;
  std::set<PartitionId> listed_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
