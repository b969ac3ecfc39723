// CommitGraphs opens the commit-graph files that Git writes for a store during housekeeping.
//
// They only save time, so a file that is missing or damaged is ignored. They may lack new commits, and
// may have commits that were removed since. Safe from any thread; calls may block on the disk.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "env/file_system.h"
#include "env/posix/mapped_file.h"
#include "git/pack/commit_graph.h"

namespace quorate::objects::internal {

class CommitGraphs {
 public:
  // `files` must outlive this object.
  CommitGraphs(std::string directory, git::ObjectFormat format, env::FileSystem& files)
      : directory_(std::move(directory)), format_(format), files_(files) {}

  // Returns the current commit-graph, which keeps its files open. Verifies the checksum of each file when it opens it.
  std::shared_ptr<const git::CommitGraph> Current();
  void OnChanged();
  Status Remove();

  // Git hashes a non-ASCII path with the `char` type of its machine, and misreads the changed-path filters of a machine
  // with the other signedness. Call RecordCharType() before Git writes filters. HasForeignFilters() returns whether the
  // filters are from such a machine.
  Status RecordCharType();
  bool HasForeignFilters();

 private:
  struct Chain;

  const std::string directory_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
  Mutex mutex_;
  std::shared_ptr<const Chain> chain_ QUORATE_GUARDED_BY(mutex_);
  bool changed_ QUORATE_GUARDED_BY(mutex_) = true;
};

}  // namespace quorate::objects::internal
