// ArchiveIdentity makes sure that a target has the archive of this cluster, and begins one in an empty place.
//
// An archive is known by the id in its first file, however its address is spelled. A disk that is not mounted looks like an
// empty folder, so the meta partition also has the addresses at which the archive was found:
//
//   archive/id         "begins ID ADDRESS" until the first file is there, then "has ID ADDRESS"
//   archive/known/ID   the addresses of this archive. Former archives stay listed, so a cluster can return to one
//
// Each step may be repeated, also by another node. Calls block.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "archive/format/archive_files.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "env/logger.h"
#include "env/random.h"

namespace quorate::archive {

class ArchiveIdentity {
 public:
  // All references outlive it.
  struct Deps {
    ArchiveFiles& files;
    const cluster::Metadata& metadata;
    env::Random& random;
    env::Logger& logger;
    std::stop_token cancelled;
  };
  explicit ArchiveIdentity(Deps deps) : deps_(std::move(deps)) {}

  // For a writer beside the archiver: whether `files` has the archive that the cluster writes now.
  static Status CheckIsOwn(const ArchiveFiles& files, const cluster::Metadata& metadata);

  // One thread at a time. kConflict: another node was faster.
  Status Check();
  // Before and after each file, so that none is lost when the disk goes meanwhile. Any thread.
  Status CheckMounted() const;
  // Empty until Check() has succeeded, and the same from then on. Any thread; does not block.
  std::string id() const;

 private:
  struct Recorded {
    std::optional<std::string> text{};
    bool begins = false;
    std::string id{};
    std::string address{};
  };
  static Result<Recorded> ReadRecorded(const txn::Snapshot& meta);

  Result<std::string> Begin(const txn::Snapshot& meta, const Recorded& recorded);
  Status Adopt(const std::string& found);
  Error NotThere() const;

  const Deps deps_;
  mutable Mutex mutex_;
  std::string id_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
