// CommitGraphs: the commit-graph files that housekeeping has Git write for a store.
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
  // `files` outlives it.
  CommitGraphs(std::string directory, git::ObjectFormat format, env::FileSystem& files)
      : directory_(std::move(directory)), format_(format), files_(files) {}

  // Verifies the checksum of each file when it opens it. The result keeps its files.
  std::shared_ptr<const git::CommitGraph> Current();
  void OnChanged();
  Status Remove();

  // Git hashes a path beyond ASCII with the `char` of its machine, and misreads the filters of a machine with the other
  // signedness. Call the first before Git writes filters. The second reports whether they are from such a machine.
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
